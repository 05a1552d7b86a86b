package vmft.demo.picture;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import vmft.json.Json;

/** A headless Chromium, driven through the W3C WebDriver protocol that chromedriver speaks. */
final class Browser implements AutoCloseable {
  private static final Pattern STARTED = Pattern.compile("started successfully on port (\\d+)");

  /** Chromium contacts servers of its maker unless told not to. */
  private static final List<String> ARGUMENTS =
      List.of(
          "--headless=new",
          "--disable-background-networking",
          "--disable-component-update",
          "--disable-sync",
          "--no-first-run");

  private final HttpClient client = HttpClient.newHttpClient();
  private final Process driver;
  private final URI server;
  private final String session;

  Browser() throws IOException, InterruptedException {
    driver = new ProcessBuilder("chromedriver", "--port=0").redirectErrorStream(true).start();
    server = URI.create("http://127.0.0.1:" + port(driver.inputReader(UTF_8)));
    List<String> arguments = new ArrayList<>(ARGUMENTS);
    if (System.getProperty("user.name").equals("root")) {
      arguments.add("--no-sandbox"); // Chromium's sandbox refuses root
    }
    Map<String, Object> options = Map.of("goog:chromeOptions", Map.of("args", arguments));
    session =
        post("/session", Map.of("capabilities", Map.of("alwaysMatch", options)))
            .get("sessionId")
            .asString();
  }

  /** Whether this computer has the programs. */
  static boolean isInstalled() {
    return Stream.of(System.getenv("PATH").split(":"))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, "chromedriver")));
  }

  private static int port(BufferedReader output) throws IOException {
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      Matcher started = STARTED.matcher(line);
      if (started.find()) {
        return Integer.parseInt(started.group(1));
      }
    }
    throw new IOException("chromedriver did not start");
  }

  void open(URI page) throws IOException, InterruptedException {
    command("/url", Map.of("url", page.toString()));
  }

  /** The value of a JavaScript expression. */
  JsonNode evaluate(String expression) throws IOException, InterruptedException {
    return command("/execute/sync", Map.of("script", "return " + expression, "args", List.of()));
  }

  /** The text that a reader sees. */
  String text() throws IOException, InterruptedException {
    return evaluate("document.body.innerText").asString();
  }

  /**
   * Chooses how the page is shown.
   *
   * @param scheme {@code light} or {@code dark}
   */
  void show(int width, int height, String scheme) throws IOException, InterruptedException {
    devTools(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", width < 600));
    devTools(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
  }

  private JsonNode devTools(String method, Map<String, Object> parameters)
      throws IOException, InterruptedException {
    return command("/goog/cdp/execute", Map.of("cmd", method, "params", parameters));
  }

  private JsonNode command(String path, Object body) throws IOException, InterruptedException {
    return post("/session/" + session + path, body);
  }

  private JsonNode post(String path, Object body) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(server.resolve(path))
            .POST(BodyPublishers.ofString(Json.line(body)))
            .build();
    HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException("chromedriver: " + response.body());
    }
    return Json.MAPPER.readTree(response.body()).get("value");
  }

  /** Ends Chromium, too. */
  @Override
  public void close() {
    driver.descendants().forEach(ProcessHandle::destroyForcibly);
    driver.destroyForcibly();
  }
}
