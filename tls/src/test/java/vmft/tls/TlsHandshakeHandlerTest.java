package vmft.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a busy host, either end may lose its patience in the middle of a handshake. */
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
    var unused = client.channel.close();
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
    var unused = server.channel.close();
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

  private static final class End extends ChannelInboundHandlerAdapter {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final List<String> faults = new ArrayList<>();

    End(SslContext context) {
      TlsHandshakeHandler.add(channel, context.newHandler(channel.alloc(), "a", 1));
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
