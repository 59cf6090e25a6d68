// A back end on java.net.http, for http_clients.test.mjs. By default this client asks for an upgrade to HTTP/2.
import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.regex.Pattern;

public class Standard {
  static final HttpClient client = HttpClient.newHttpClient();
  static String node;

  static HttpRequest.Builder request(String target) {
    return HttpRequest.newBuilder(URI.create(node + target)).header("Authorization", "Bearer " + System.getenv("INKMESH_TOKEN"));
  }

  static String call(HttpRequest.Builder request) throws Exception {
    var response = client.send(request.build(), BodyHandlers.ofString());
    if (response.statusCode() >= 300) throw new IllegalStateException(response + " " + response.body());
    System.out.write((response.body() + "\n").getBytes(UTF_8));
    return response.body();
  }

  // Java's standard library has no JSON parser.
  static String cursorOf(String page) {
    return Pattern.compile("\"cursor\":(\\{.*?\\})").matcher(page).results().findFirst().orElseThrow().group(1);
  }

  static void readPages(String target, String cursor) throws Exception {
    while (true) {
      var page = call(request(target + "cursor=" + URLEncoder.encode(cursor, UTF_8)));
      if (page.contains("\"complete\":true") && page.contains("\"more\":false")) return;
      cursor = cursorOf(page);
    }
  }

  static BodyPublisher stroke(int op) {
    return BodyPublishers.ofString("{\"client\":\"java\",\"op\":" + op + ",\"data\":\"\u58a8\"}");
  }

  public static void main(String[] args) throws Exception {
    node = args[0];
    var name = args[1];
    var now = cursorOf(call(request("/changes?cursor=now&prefix=" + name)));
    call(request("/channels/" + name + "/strokes").POST(stroke(1)));
    call(request("/channels/" + name + "/strokes").POST(BodyPublishers.fromPublisher(stroke(2)))); // in chunks
    var room = URLEncoder.encode(name + " plan/\u00e4", UTF_8).replace("+", "%20");
    call(request("/documents/" + room).expectContinue(true).POST(BodyPublishers.ofFile(Path.of(args[2]))));
    readPages("/channels/long/strokes?", "{}");
    readPages("/changes?limit=1&prefix=" + name + "&", now);
    call(request("/documents?prefix=" + URLEncoder.encode(name + " plan/", UTF_8)));
  }
}
