import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Starts the node, and talks to it without a cluster. */
final class MainTest {
  /** Sends a request to a new node n0 and returns its reply. Its calls succeed, and every key holds 0. */
  static Map<?, ?> talk(Map<String, ?> request) throws Exception {
    Process node = new ProcessBuilder("./node").redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try {
      var input = new PrintStream(node.getOutputStream(), true, StandardCharsets.UTF_8);
      var output = new BufferedReader(new InputStreamReader(node.getInputStream(), StandardCharsets.UTF_8));
      ask(input, output, Map.of("type", "init", "msg_id", 1, "node_id", "n0", "node_ids", List.of("n0")));
      return ask(input, output, request);
    } finally {
      node.destroy();
    }
  }

  static Map<?, ?> ask(PrintStream input, BufferedReader output, Map<String, ?> request) throws Exception {
    input.println(Json.print(Map.of("src", "c1", "dest", "n0", "body", request)));
    while (true) {
      var message = (Map<?, ?>) Json.parse(output.readLine());
      var body = (Map<?, ?>) message.get("body");
      if (body.containsKey("in_reply_to")) {
        return body;
      } else if (body.containsKey("msg_id")) {
        var reply = Map.of("type", body.get("type") + "_ok", "in_reply_to", body.get("msg_id"), "value", 0);
        input.println(Json.print(Map.of("src", message.get("dest"), "dest", "n0", "body", reply)));
      }
    }
  }

  public static void main(String[] args) throws Exception {
    Map<?, ?> reply = talk(Map.of("type", "echo", "msg_id", 2, "echo", "hello"));
    if (!"hello".equals(reply.get("echo"))) {
      throw new AssertionError("expected an echo of hello, got " + reply);
    }
    System.out.println("ok: echoes");
  }
}
