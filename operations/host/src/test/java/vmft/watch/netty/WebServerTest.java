package vmft.watch.netty;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.tls.CertificateAuthority;
import vmft.tls.TlsContext;
import vmft.tls.TlsSettings;
import vmft.watch.WatchPages.Page;

@Timeout(120)
@Tag("slow")
class WebServerTest {
  @TempDir private Path folder;

  @Test
  void browserGetsThePage() throws Exception {
    try (WebServer server = listen(TlsSettings.LOCAL_ONLY)) {
      URI page = URI.create("http://localhost:" + server.port() + "/page?x=1");
      HttpClient browser = HttpClient.newHttpClient();
      HttpResponse<String> answer =
          browser.send(HttpRequest.newBuilder(page).build(), BodyHandlers.ofString());
      assertThat(answer.statusCode()).isEqualTo(200);
      assertThat(answer.body()).isEqualTo("/pageé");
      HttpRequest head =
          HttpRequest.newBuilder(page).method("HEAD", HttpRequest.BodyPublishers.noBody()).build();
      assertThat(browser.send(head, BodyHandlers.ofString()).body()).isEmpty();
    }
  }

  @Test
  void otherRequestsAreRefused() throws Exception {
    try (WebServer server = listen(TlsSettings.LOCAL_ONLY)) {
      String local = "\r\nHost: 127.0.0.1:" + server.port() + "\r\n\r\n";
      assertThat(send(server, "GET / HTTP/1.1" + local)).startsWith("HTTP/1.1 200 OK\r\n");
      assertThat(send(server, "POST / HTTP/1.1" + local)).startsWith("HTTP/1.1 405 ");
      assertThat(send(server, "hello\r\n\r\n")).startsWith("HTTP/1.1 400 ");
      assertThat(send(server, "GET / HTTP/1.1\r\nHost: rebound.example\r\n\r\n"))
          .startsWith("HTTP/1.1 421 ");
      assertThat(send(server, "x".repeat(1 << 20))).matches("(?s)|HTTP/1.1 400 .*");
    }
  }

  private static String send(WebServer server, String request) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    } catch (IOException e) {
      return ""; // closed while this end was still sending
    }
  }

  @Test
  void certificateOfAnObserverOpensThePage() throws Exception {
    CertificateAuthority authority = CertificateAuthority.in(folder);
    TlsSettings host = TlsSettings.everywhere(authority.certify(List.of("localhost")));
    TlsSettings alice = TlsSettings.everywhere(authority.certifyObserver("alice"));
    try (WebServer server = listen(host)) {
      HttpRequest page =
          HttpRequest.newBuilder(URI.create("https://localhost:" + server.port() + "/")).build();
      HttpClient observer =
          HttpClient.newBuilder()
              .sslContext(((TlsContext) alice.clientContext()).context())
              .build();
      assertThat(observer.send(page, BodyHandlers.ofString()).body()).isEqualTo("/é");
      HttpClient stranger = HttpClient.newHttpClient();
      assertThatThrownBy(() -> stranger.send(page, BodyHandlers.ofString()))
          .isInstanceOf(IOException.class);
    }
  }

  private static WebServer listen(TlsSettings tls) throws IOException {
    return WebServer.listen(
        new InetSocketAddress("localhost", 0), tls, path -> Page.text("200 OK", path + "é"));
  }
}
