package vmft.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ImmediateExecutor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a busy host, either end may lose its patience in the middle of a handshake. */
@Tag("slow")
final class TlsHandshakeHandlerTest {
  @TempDir private static Path authority;
  private static TlsSettings tls;

  private final End client = new End(tls.clientContext());
  private final End server = new End(tls.serverContext());

  @BeforeAll
  static void createCertificate() throws IOException {
    tls = TlsSettings.everywhere(CertificateAuthority.in(authority).certify(List.of("a")));
  }

  @Test
  void clientThatGivesUpIsNoFault() {
    var _ = client.channel.close();
    client.deliverTo(server);
    server.loseConnection();
    assertThat(server.faults).isEmpty();
    assertThat(client.faults).isEmpty();
  }

  @Test
  void clientThatVanishesIsNoFault() {
    client.deliverTo(server);
    server.loseConnection();
    assertThat(server.faults).isEmpty();
  }

  @Test
  void serverThatGivesUpIsNotSuspectedOfLackingCertificates() {
    var _ = server.channel.close();
    server.deliverTo(client);
    client.loseConnection();
    assertThat(server.faults).isEmpty();
    assertThat(client.faults)
        .containsOnly("it gave up during the TLS handshake; one of the hosts may be overloaded");
  }

  @Test
  void serverThatClosesWithoutAWordIsSuspected() {
    client.loseConnection();
    assertThat(client.faults).singleElement().asString().endsWith("does it use certificates?");
  }

  @Test
  void clientWithoutTlsIsAFault() {
    server.channel.writeInbound(Unpooled.copiedBuffer("GET / HTTP/1.0\r\n\r\n", US_ASCII));
    assertThat(server.faults).containsOnly("it does not use TLS; start it with certificates");
  }

  /** Returns the certificate that the server shows; null if the handshake fails. */
  private static Certificate shakeHands(SslContext clientContext, SslContext serverContext) {
    End client = new End(clientContext);
    End server = new End(serverContext);
    for (int flight = 0; flight < 3; flight++) {
      client.deliverTo(server);
      server.deliverTo(client);
    }
    SslHandler handler = server.channel.pipeline().get(SslHandler.class);
    return handler != null && handler.handshakeFuture().isSuccess()
        ? handler.engine().getSession().getLocalCertificates()[0]
        : null;
  }

  @Test
  void runningServerFollowsARenewalAndIgnoresHalfOfOne(@TempDir Path folder) throws IOException {
    Path old = CertificateAuthority.in(folder.resolve("old")).certify(List.of("a"));
    Path renewed = authority.resolve("a");
    SslContext running = TlsSettings.everywhere(old).serverContext();
    SslContext oldClient = TlsSettings.everywhere(old).clientContext();
    assertThat(shakeHands(tls.clientContext(), running)).isNull();

    Files.copy(renewed.resolve("cert.pem"), old.resolve("cert.pem"), REPLACE_EXISTING);
    Certificate before = shakeHands(oldClient, running);
    assertThat(before).isNotNull();

    for (String file : TlsSettings.FILES) {
      Files.copy(renewed.resolve(file), old.resolve(file), REPLACE_EXISTING);
    }
    assertThat(shakeHands(tls.clientContext(), running)).isNotNull().isNotEqualTo(before);
  }

  private static final class End extends ChannelInboundHandlerAdapter {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final List<String> faults = new ArrayList<>();

    End(SslContext context) {
      TlsHandshakeHandler.add(
          channel, context.newEngine(channel.alloc(), "a", 1), ImmediateExecutor.INSTANCE);
      channel.pipeline().addLast(this);
    }

    void deliverTo(End other) {
      for (ByteBuf sent = channel.readOutbound(); sent != null; sent = channel.readOutbound()) {
        if (other.channel.isOpen()) {
          other.channel.writeInbound(sent);
        }
      }
    }

    void loseConnection() {
      channel.unsafe().close(channel.voidPromise());
      channel.runPendingTasks();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      faults.add(failure.getMessage());
    }
  }
}
