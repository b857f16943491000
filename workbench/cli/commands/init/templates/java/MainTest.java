import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;

/** Talks to a node as `glomers test` does. */
final class MainTest {
  /** Sends a request to a new node n1 and returns its reply, a line. */
  static String talk(String request) throws Exception {
    String init = "{\"src\":\"c1\",\"dest\":\"n1\",\"body\":{\"type\":\"init\",\"msg_id\":1,\"node_id\":\"n1\",\"node_ids\":[\"n1\"]}}";
    String line = "{\"src\":\"c1\",\"dest\":\"n1\",\"body\":" + request + "}";
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    Main.node(new PrintStream(output)).run(new ByteArrayInputStream((init + "\n" + line).getBytes()));
    return output.toString().split("\n")[1];
  }

  public static void main(String[] args) throws Exception {
    String reply = talk("{\"type\":\"echo\",\"msg_id\":2,\"echo\":\"hello\"}");
    if (!reply.contains("\"echo\":\"hello\"")) {
      throw new AssertionError("expected an echo of hello, got " + reply);
    }
    System.out.println("ok: echoes");
  }
}
