# Starts the node as `glomers test` does, and talks to it.

require "json"
require "minitest/autorun"
require "open3"

class NodeTest < Minitest::Test
  # Sends requests to a new node n1 and returns its replies by msg_id.
  def talk(*bodies)
    init = { type: "init", node_id: "n1", node_ids: %w[n1 n2] }
    requests = [init, *bodies].each_with_index.map do |body, msg_id|
      JSON.generate({ src: "c1", dest: "n1", body: body.merge(msg_id: msg_id) })
    end
    output, = Open3.capture2("ruby", "node.rb", stdin_data: requests.join("\n"))
    output.lines.map { |line| JSON.parse(line)["body"] }.to_h { |reply| [reply["in_reply_to"], reply] }
  end

  def test_echoes
    assert_equal "hello", talk({ type: "echo", echo: "hello" })[1]["echo"]
  end
end
