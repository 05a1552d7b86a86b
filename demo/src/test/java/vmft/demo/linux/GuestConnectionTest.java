package vmft.demo.linux;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import vmft.demo.linux.RecordClient.Progress;
import vmft.demo.scenario.AnswerTimes;

/** Each server sends its answers before it is asked. */
class GuestConnectionTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final ServerSocket listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
  private final InetSocketAddress address =
      new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort());

  GuestConnectionTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    listener.close();
  }

  @Test
  void busyboxAnswersEveryLineWithTheirNumber() throws Exception {
    try (CounterClient client = new CounterClient(false, address);
        Socket guest = listener.accept()) {
      send(guest, "1\n2\n3\n4\n");
      assertThat(client.increment(3)).containsExactly(1L, 2L, 3L);
      assertThat(client.stored()).isEqualTo(3);
      assertThat(client.clockMicros()).isEmpty();
      assertThat(client.id()).isEmpty();
      String line = "INCR vmft:counter\n";
      assertThat(guest.getInputStream().readNBytes(4 * line.length()))
          .isEqualTo(line.repeat(4).getBytes(US_ASCII));
    }
  }

  @Test
  void redisTellsItsClockAndTheConnectionsNumber() throws Exception {
    try (CounterClient client = new CounterClient(true, address);
        Socket guest = listener.accept()) {
      send(guest, ":8\r\n:9\r\n:5\r\n*2\r\n$10\r\n1700000000\r\n$6\r\n000042\r\n-ERR no\r\n");
      assertThat(client.increment(2)).containsExactly(8L, 9L);
      assertThat(client.id()).hasValue(5);
      assertThat(client.clockMicros()).hasValue(1_700_000_000_000_042L);
      assertThatThrownBy(() -> client.increment(1))
          .hasMessage("counter: expected a number, found -ERR no");
      guest.shutdownOutput();
      assertThatThrownBy(client::request).isInstanceOf(EOFException.class);
    }
  }

  /** Of three clients, the second one sends the records 2, 5, 8 and so on. */
  @Test
  void recordsAreAcknowledgedInTheirOrder() throws Exception {
    AnswerTimes answers = new AnswerTimes();
    try (RecordClient client = new RecordClient(address, TIMEOUT, 1, 42, answers);
        Socket guest = listener.accept()) {
      send(guest, "2\n5\n8\n11\n14\n17\n21\n");
      assertThatThrownBy(
              () -> {
                while (true) {
                  client.request();
                }
              })
          .isInstanceOf(ProtocolException.class)
          .hasMessage("expected the number of the next record, found 21");
      Progress progress = client.progress();
      assertThat(progress.acknowledged()).isEqualTo(6);
      assertThat(progress.sent()).isGreaterThan(6);
      assertThat(answers.count()).isEqualTo(6);
      String first = DiskContent.record(42, 2) + "\n";
      assertThat(guest.getInputStream().readNBytes(first.length()))
          .isEqualTo(first.getBytes(US_ASCII));
    }
  }

  @Test
  void pageMustStayTheSame() throws Exception {
    try (PageReader client = new PageReader(address, TIMEOUT);
        Socket guest = listener.accept()) {
      send(guest, page("same") + page("same") + page("news"));
      client.request();
      client.request();
      assertThatThrownBy(client::request).hasMessageContaining("another page than before: news");
    }
  }

  private static String page(String text) {
    return "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n" + text;
  }

  private static void send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(US_ASCII));
  }
}
