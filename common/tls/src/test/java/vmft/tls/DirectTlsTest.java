package vmft.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The JDK's own socket reads, and rejects a record that is torn or out of order. */
@Timeout(120)
@Tag("slow")
class DirectTlsTest {
  private static final int MESSAGE_BYTES = 5000;

  private final EventLoopGroup thread = Sockets.thread("server");
  private final byte[] data = new byte[400 * MESSAGE_BYTES];
  private Channel writer;
  private SSLSocket reader;

  @BeforeEach
  void connect(@TempDir Path folder) throws Exception {
    new Random(1).nextBytes(data);
    TlsSettings tls = TlsSettings.everywhere(CertificateAuthority.in(folder).certify(List.of("a")));
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    CompletableFuture<Channel> accepted = new CompletableFuture<>();
    Channel listener =
        Sockets.bind(
            Sockets.server(
                    thread,
                    new Newcomers(Duration.ofHours(1)),
                    tls.accepting(anyPort),
                    accepted::complete)
                .childOption(ChannelOption.SO_SNDBUF, 64 << 10),
            anyPort);
    Socket plain = new Socket();
    plain.setReceiveBufferSize(128 << 10);
    plain.connect(listener.localAddress());
    writer = accepted.get();
    reader = (SSLSocket) tls.encrypt(plain, "a", "test");
  }

  @AfterEach
  void close() throws Exception {
    reader.close();
    Sockets.stop(thread);
  }

  @Test
  void nothingLeavesBeforeTheHandshake() {
    assertThat(Sockets.writeNow(writer, data)).isZero();
  }

  @Test
  void recordThatTheSocketDoesNotTakeLeavesWithoutAnotherWrite() throws Exception {
    reader.startHandshake();
    writer.writeAndFlush(Unpooled.wrappedBuffer(data, 0, 1)).sync();
    thread.submit(() -> {}).sync();
    thread.submit(() -> {}).sync(); // after the tasks that the write has added
    int sent = 1;
    for (int taken = writeNow(sent); taken > 0; taken = writeNow(sent)) {
      sent += taken;
    }

    assertThat(sent).as("until the socket is full").isBetween(MESSAGE_BYTES, data.length / 2);
    assertThat(reader.getInputStream().readNBytes(sent)).isEqualTo(Arrays.copyOf(data, sent));
  }

  @Test
  void writesStayInOrderWhileTheReaderAsksForNewKeys() throws Exception {
    FutureTask<Integer> writing = new FutureTask<>(this::writeAll);
    new Thread(writing).start();

    for (int at = 0; at < data.length; at += MESSAGE_BYTES) {
      reader.startHandshake();
      assertThat(reader.getInputStream().readNBytes(MESSAGE_BYTES))
          .isEqualTo(Arrays.copyOfRange(data, at, at + MESSAGE_BYTES));
    }

    assertThat(writing.get()).as("bytes that were written directly").isPositive();
  }

  private int writeAll() throws InterruptedException {
    int direct = 0;
    for (int at = 0; at < data.length; at += MESSAGE_BYTES) {
      int taken = writeNow(at);
      direct += taken;
      if (taken < MESSAGE_BYTES) {
        writer
            .writeAndFlush(Unpooled.wrappedBuffer(data, at + taken, MESSAGE_BYTES - taken))
            .sync();
        thread.submit(() -> {}).sync();
      }
    }
    return direct;
  }

  private int writeNow(int from) {
    return Sockets.writeNow(writer, Arrays.copyOfRange(data, from, from + MESSAGE_BYTES));
  }
}
