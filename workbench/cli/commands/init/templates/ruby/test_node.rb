# Starts the node, and talks to it without a cluster.

require "json"
require "minitest/autorun"

class NodeTest < Minitest::Test
  # Sends requests to a new node n0 and returns its replies by msg_id. Its calls succeed, and every key holds 0.
  def talk(*bodies)
    node = IO.popen(%w[ruby node.rb], "r+")
    write = ->(src, body) { node.puts(JSON.generate({ src: src, dest: "n0", body: body })) }
    [{ type: "init", node_id: "n0", node_ids: %w[n0] }, *bodies].each_with_index.map do |request, msg_id|
      write.call("c1", request.merge(msg_id: msg_id))
      loop do
        dest, body = JSON.parse(node.readline).values_at("dest", "body")
        break body if body.key?("in_reply_to")

        write.call(dest, { type: "#{body["type"]}_ok", in_reply_to: body["msg_id"], value: 0 }) if body.key?("msg_id")
      end
    end
  ensure
    Process.kill("TERM", node.pid)
    node.close
  end

  def test_echoes
    assert_equal "hello", talk({ type: "echo", echo: "hello" })[1]["echo"]
  end
end
