package vmft.channel.netty;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Welcome;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.log.MachineIdentity;
import vmft.tls.CertificateAuthority;
import vmft.tls.TlsSettings;

/** Who may open a logging channel to a host with certificates. */
@Timeout(300)
@Tag("slow")
final class EncryptedChannelTest {
  private static final Hello HELLO =
      new Hello(
          new MachineIdentity(new Term("demo", 1), "cafe", "ram=64M", "unicorn 2.1", 0),
          0,
          "t1=a:1",
          false);

  @TempDir private static Path folder;
  private static TlsSettings own;
  private static TlsSettings stranger;
  private static TlsSettings observer;

  /** Trusts our authority, but has a certificate of its own. */
  private static TlsSettings impostor;

  private final BlockingQueue<LogChannel> partners = new LinkedBlockingQueue<>();
  private final Deposits received = new Deposits();
  private final Deposits answers = new Deposits();
  private ChannelServer server;

  @BeforeAll
  static void createCertificates() throws IOException {
    CertificateAuthority authority = CertificateAuthority.in(folder.resolve("own"));
    Path ownFiles = authority.certify(List.of("host-a"));
    observer = TlsSettings.everywhere(authority.certifyObserver("alice"));
    Path otherFiles = CertificateAuthority.in(folder.resolve("other")).certify(List.of("host-a"));
    own = TlsSettings.everywhere(ownFiles);
    stranger = TlsSettings.everywhere(otherFiles);
    Path mixed = Files.createDirectory(folder.resolve("mixed"));
    Files.copy(ownFiles.resolve("ca.pem"), mixed.resolve("ca.pem"));
    Files.copy(otherFiles.resolve("cert.pem"), mixed.resolve("cert.pem"));
    Files.copy(otherFiles.resolve("key.pem"), mixed.resolve("key.pem"));
    impostor = TlsSettings.everywhere(mixed);
  }

  @BeforeEach
  void listen() throws IOException {
    server = listen(own);
  }

  private ChannelServer listen(TlsSettings tls) throws IOException {
    return ChannelServer.listen(
        new HostAndPort("127.0.0.1", 0),
        tls,
        subject -> new ByteArrayInputStream(subject.getBytes(UTF_8)),
        partner -> {
          partners.add(partner);
          return received;
        });
  }

  @AfterEach
  void close() {
    server.close();
  }

  /** Connects and says Hello. */
  private LogChannel connect(ChannelClient client, Deposits listener) throws IOException {
    return connect(client, listener, server.port());
  }

  private static LogChannel connect(ChannelClient client, Deposits listener, int port)
      throws IOException {
    HostAndPort address = new HostAndPort("localhost", port);
    LogChannel channel = client.connect(address, 1, Duration.ofSeconds(10), listener);
    channel.send(HELLO);
    return channel;
  }

  private void assertPairs() throws Exception {
    try (ChannelClient client = new ChannelClient(own)) {
      LogChannel channel = connect(client, answers);
      assertThat(received.message()).isEqualTo(HELLO);
      LogChannel partner = partners.poll(20, TimeUnit.SECONDS);
      partner.send(new Welcome());
      assertThat(answers.message()).isEqualTo(new Welcome());
      assertThat(channel.heartbeatKey()).hasSize(32).isEqualTo(partner.heartbeatKey());
    }
  }

  /** Tries to pair and returns why that failed. */
  private String refusal(TlsSettings tls) throws Exception {
    try (ChannelClient client = new ChannelClient(tls)) {
      Deposits listener = new Deposits();
      connect(client, listener);
      String reason = listener.closeReason();
      assertThat(partners).isEmpty();
      return reason;
    }
  }

  @Test
  void hostsOfTheSameAuthorityPairAndShareAKeyForHeartbeats() throws Exception {
    assertPairs();
  }

  @Test
  void strangersAreRefusedAndToldWhy() throws Exception {
    assertThat(refusal(stranger)).contains("not signed by an authority that this host trusts");
    assertThat(refusal(observer)).contains("rejects this host's certificate");
    assertThat(refusal(impostor)).contains("rejects this host's certificate");
    assertThat(refusal(TlsSettings.INSECURE)).contains("does it require certificates");
    assertPairs();
  }

  @Test
  void onlyHostsOfTheSameAuthorityGetAnswers() throws Exception {
    HostAndPort replica = new HostAndPort("localhost", server.port());
    Duration patience = Duration.ofSeconds(20);
    assertThat(Inquiry.ask(replica, own, "status", patience, patience)).isEqualTo("status");
    for (TlsSettings other : List.of(stranger, observer, impostor, TlsSettings.INSECURE)) {
      assertThatThrownBy(() -> Inquiry.ask(replica, other, "status", patience, patience))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("certificate");
    }
  }

  @Test
  void recordedSessionOpensNoChannel() throws Exception {
    byte[] session = recordSession();
    try (Socket stranger = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      stranger.getOutputStream().write(session);
      stranger.getInputStream().readAllBytes(); // until the server hangs up
    } catch (SocketException e) {
      // it did so with a reset
    }
    assertThat(partners).isEmpty();
  }

  /** What a host sends while it opens a channel. */
  private byte[] recordSession() throws Exception {
    ByteArrayOutputStream sent = new ByteArrayOutputStream();
    try (ServerSocket wire = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ChannelClient client = new ChannelClient(own);
        Socket there = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      CompletableFuture<Void> forwarding =
          CompletableFuture.runAsync(
              () -> {
                try (Socket here = wire.accept()) {
                  var _ =
                      CompletableFuture.runAsync(
                          () -> forward(there, here, new ByteArrayOutputStream()),
                          Daemon.executor("test"));
                  forward(here, there, sent);
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              },
              Daemon.executor("test"));
      connect(client, answers, wire.getLocalPort());
      assertThat(received.message()).isEqualTo(HELLO);
      partners.take().close("recorded");
      client.close();
      forwarding.get(20, TimeUnit.SECONDS);
    }
    return sent.toByteArray();
  }

  private static void forward(Socket from, Socket to, ByteArrayOutputStream copy) {
    byte[] chunk = new byte[4096];
    try {
      for (int n = from.getInputStream().read(chunk);
          n >= 0;
          n = from.getInputStream().read(chunk)) {
        copy.write(chunk, 0, n);
        to.getOutputStream().write(chunk, 0, n);
      }
    } catch (IOException e) {
      // one end has closed the connection
    }
  }

  @Test
  void clientWithoutCertificateIsRefused() throws Exception {
    File authority = folder.resolve("own/host-a/ca.pem").toFile();
    JdkSslContext context =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(authority)
                .build();
    try (Socket socket =
        context.context().getSocketFactory().createSocket("127.0.0.1", server.port())) {
      assertThatThrownBy(
              () -> {
                socket.getOutputStream().write(new byte[100]);
                socket.getInputStream().read();
              })
          .isInstanceOf(IOException.class);
    }
    assertThat(partners).isEmpty();
    assertPairs();
  }

  @Test
  void clientWithCertificateDoesNotTalkToPlainServer() throws Exception {
    server.close();
    server = listen(TlsSettings.LOCAL_ONLY);
    assertThat(refusal(own)).contains("does it use certificates?");
  }
}
