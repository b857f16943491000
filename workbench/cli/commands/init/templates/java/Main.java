import java.io.PrintStream;
import java.util.List;
import java.util.Map;

/**
 * The node. Fill in its handlers.
 *
 * <p>Handlers run concurrently, each in its own thread: keep shared state in a ConcurrentHashMap or similar. They can
 * use
 *
 * <ul>
 *   <li>node.id, node.ids: the name of this node, and of all nodes
 *   <li>node.send(dest, body): sends a message such as Map.of("type", "news", "value", 7)
 *   <li>node.call(dest, body): sends a request and returns the reply
 * </ul>
 *
 * <p>To do something in the background, start a thread in a handler for "init", which runs before all others.
 */
final class Main {
  static Node node(PrintStream output) {
    Node node = new Node(output);

    node.on("echo", (src, body) -> Map.of("echo", body.get("echo")));

    // glomers: each call
    // DESCRIPTION
    // Request: REQUEST
    // Reply:   REPLY
    node.on("sample", (src, body) -> {
      return Map.of("result", 0);
    });

    // glomers: end
    return node;
  }

  public static void main(String[] args) throws Exception {
    node(System.out).run(System.in);
  }
}
