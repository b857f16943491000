#!/usr/bin/env ruby
# The node. Fill in its handlers.
#
# A handler receives the sender's name and the body of the request, whose keys are strings; its value is the body of the
# reply. Handlers run on one thread, and others run while one waits. They can use
#
#   node.id, node.ids        the name of this node, and of all nodes
#   node.send(dest, body)    sends a message such as { type: "news", value: 7 }
#   node.call(dest, body)    sends a request and returns the reply
#   node.sleep(seconds)      waits
#   node.background { … }    does something beside the handlers; start it in a handler for "init", the first request

require_relative "maelstrom"

node = Node.new

node.on("echo") do |_src, body|
  { echo: body["echo"] }
end

# glomers: each call
# DESCRIPTION
# Request: REQUEST
# Reply:   REPLY
node.on("sample") do |src, body|
  { result: 0 }
end

# glomers: end
node.run
