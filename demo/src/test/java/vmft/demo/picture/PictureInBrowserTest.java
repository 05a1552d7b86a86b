package vmft.demo.picture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.host.decisions.HostSummary;
import vmft.json.Json;
import vmft.picture.Picture;
import vmft.picture.PictureData;
import vmft.picture.PictureData.Check;
import vmft.picture.PictureData.LogShare;
import vmft.picture.PictureData.Machine;
import vmft.picture.PictureData.Proof;
import vmft.picture.PictureData.Replica;
import vmft.picture.PictureData.Sample;
import vmft.picture.PictureData.Step;
import vmft.picture.PictureData.Takeover;
import vmft.testing.Wait;

/** The page as a reader sees it. */
@Tag("slow")
class PictureInBrowserTest {
  private static final String HOSTILE = "<b id='evil'>bold</b><script>evil()</script>";

  @TempDir private static Path folder;

  private static Browser browser;

  @BeforeAll
  static void startBrowser() throws Exception {
    assumeTrue(Browser.isInstalled(), "needs Debian's package chromium-driver");
    browser = new Browser();
  }

  @AfterAll
  static void closeBrowser() {
    if (browser != null) {
      browser.close();
    }
  }

  @Test
  void aFileShowsItsDataAndFitsOnAPhone() throws Exception {
    Path file = Files.writeString(folder.resolve("picture.html"), Picture.of(data(HOSTILE)));
    browser.show(390, 844, "dark");
    browser.open(file.toUri());
    assertThat(browser.text())
        .contains(HOSTILE + " is PROTECTED", "1,000\nlog entries a second", "held for 120 µs");
    assertThat(browser.evaluate("document.getElementById('evil')").isNull()).isTrue();
    assertThat(browser.evaluate("document.querySelectorAll('canvas').length").asInt()).isEqualTo(4);
    assertThat(browser.evaluate("document.documentElement.scrollWidth").asInt()).isEqualTo(390);

    assertThat(browser.text())
        .contains("33.4\nb LIVE", "✓ nothing was lost 7 of 7", "1,200\ntimer, 3,000 bytes");
    browser.evaluate("document.querySelector('button').click()");
    String moment = "document.querySelector('.moment').textContent";
    Wait.until("slow motion", () -> browser.evaluate(moment).asString().endsWith(" ms"));
  }

  @Test
  void aSilentHostIsUnmistakable() throws Exception {
    HttpServer server = serve(() -> data("kv"));
    browser.open(URI.create("http://127.0.0.1:" + server.getAddress().getPort()));
    await("kv is PROTECTED");
    assertThat(browser.text()).doesNotContain("no data");
    server.stop(0);
    await("has sent no data for");
    assertThat(browser.evaluate("document.title").asString()).isEqualTo("✕ no data");
  }

  @Test
  void twentyMachinesFitOnAScreenWithTheTroubledOneFirst() throws Exception {
    List<Machine> machines = new CopyOnWriteArrayList<>();
    IntStream.range(0, 18).forEach(it -> machines.addAll(data("web" + it).machines()));
    machines.add(unprotected("old", "old is stopped."));
    machines.add(unprotected("db", "db is NOT PROTECTED."));
    List<HostSummary> hosts =
        List.of(
            new HostSummary("a", "READY", 19, 0, ""),
            new HostSummary("c", "SILENT", 0, 1, HOSTILE));
    PictureData.Overview overview =
        new PictureData.Overview(hosts, List.of("old"), null, Map.of("db", "amd64"));
    HttpServer server =
        serve(() ->
            new PictureData(System.currentTimeMillis(), "vmft", List.copyOf(machines), overview));
    try {
      browser.show(1280, 900, "light");
      browser.open(URI.create("http://127.0.0.1:" + server.getAddress().getPort()));
      await("db is NOT PROTECTED");

      assertThat(browser.text())
          .contains("a READY", "runs 19", "c SILENT", HOSTILE, "on a, backup on b");
      assertThat(browser.evaluate("document.documentElement.scrollHeight").asInt()).isEqualTo(900);
      String topmost =
          "[...document.querySelectorAll('.machine')].sort((a, b) => a.offsetTop - b.offsetTop)[0].innerText";
      assertThat(browser.evaluate(topmost).asString())
          .startsWith("db is NOT PROTECTED")
          .contains("amd64");

      machines.remove(17);
      Wait.until("a removed machine goes", () -> !browser.text().contains("web17"));
    } finally {
      server.stop(0);
    }
  }

  private static Machine unprotected(String name, String sentence) {
    return new Machine(name, false, sentence, List.of(), List.of(), List.of(), null, null, null);
  }

  private static HttpServer serve(Supplier<PictureData> shown) throws IOException {
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    HttpServer server = HttpServer.create(address, 0);
    server.createContext(
        "/",
        exchange -> {
          boolean data = exchange.getRequestURI().getPath().equals("/data");
          exchange
              .getResponseHeaders()
              .add("Content-Type", data ? "application/json" : "text/html");
          byte[] body = (data ? Json.line(shown.get()) : Picture.live()).getBytes(UTF_8);
          exchange.sendResponseHeaders(200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    return server;
  }

  private static PictureData data(String name) {
    List<Replica> replicas =
        List.of(new Replica("a", "live", 2_000L, 2), new Replica("b", "backup", 1_000L, null));
    List<Sample> samples =
        List.of(
            new Sample(1_000, null, 500.0, 100.0, null, 110.0, 900.0),
            new Sample(2_000, null, 1_000.0, 200.0, null, 120.0, 800.0));
    Takeover takeover =
        new Takeover("b", "a", 1_500, 20.0, List.of(new Step(33.4, "b LIVE")), List.of(-1.0, 30.0));
    Proof proof = new Proof(true, List.of(new Check(true, "nothing was lost", "7 of 7")));
    Machine machine =
        new Machine(
            name,
            true,
            name + " is PROTECTED.",
            replicas,
            samples,
            List.of(),
            takeover,
            proof,
            List.of(new LogShare("timer", 1_200, 3_000)));
    return new PictureData(System.currentTimeMillis(), name, List.of(machine));
  }

  private static void await(String text) throws Exception {
    Wait.until(text, () -> browser.text().contains(text));
  }
}
