package vmft.channel.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.channel.HostAndPort;
import vmft.channel.Message.Answer;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Question;
import vmft.channel.Message.Welcome;
import vmft.core.Term;
import vmft.log.MachineIdentity;
import vmft.tls.TlsSettings;

/** Hosts ask a replica questions while it talks to its partner. */
@Timeout(120)
class InquiryTest {
  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final Hello HELLO =
      new Hello(
          new MachineIdentity(new Term("demo", 1), "cafe", "ram=64M", "unicorn 2.1", 0),
          0,
          "t1=a:1",
          false);

  private final CountDownLatch slowAnswer = new CountDownLatch(1);
  private final AtomicLong endlessBytes = new AtomicLong();
  private final byte[] file = new byte[5_000_000];
  private final Deposits received = new Deposits();
  private volatile Thread endlessReader;
  private ChannelServer server;
  private HostAndPort replica;
  private final Thread closing = new Thread(() -> server.close());

  @BeforeEach
  void listen() throws IOException {
    new Random(1).nextBytes(file);
    server =
        ChannelServer.listen(
            new HostAndPort("127.0.0.1", 0),
            TlsSettings.LOCAL_ONLY,
            this::answer,
            partner -> received);
    replica = new HostAndPort("127.0.0.1", server.port());
  }

  @AfterEach
  void close() {
    slowAnswer.countDown();
    if (closing.getState() == Thread.State.NEW) {
      server.close();
    }
  }

  private InputStream answer(String subject) throws IOException {
    return switch (subject) {
      case "file" -> new ByteArrayInputStream(file);
      case "nothing" -> InputStream.nullInputStream();
      case "endless" -> {
        endlessReader = Thread.currentThread();
        yield new Endless();
      }
      case "end" -> {
        closing.start();
        while (closing.isAlive() && closing.getState() != Thread.State.TIMED_WAITING) {
          LockSupport.parkNanos(100_000);
        }
        yield new ByteArrayInputStream(new byte[] {7});
      }
      case "slow" -> {
        awaitUninterruptibly(slowAnswer);
        yield InputStream.nullInputStream();
      }
      default -> throw new IOException("no answer to " + subject);
    };
  }

  private static void awaitUninterruptibly(CountDownLatch latch) throws IOException {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IOException("the server closes", e);
    }
  }

  @SuppressWarnings("InputStreamSlowMultibyteRead") // counts single bytes
  private final class Endless extends InputStream {
    @Override
    public int read() {
      endlessBytes.incrementAndGet();
      return 'x';
    }

    @Override
    public int read(byte[] buffer, int offset, int length) {
      endlessBytes.addAndGet(length);
      Arrays.fill(buffer, offset, offset + length, (byte) 'x');
      return length;
    }
  }

  private byte[] ask(String subject, long maxBytes) throws IOException {
    ByteArrayOutputStream answer = new ByteArrayOutputStream();
    Inquiry.ask(replica, TlsSettings.LOCAL_ONLY, subject, PATIENCE, PATIENCE, maxBytes, answer);
    return answer.toByteArray();
  }

  @Test
  void answersOfAnyLengthArriveWhole() throws Exception {
    assertThat(ask("file", file.length)).isEqualTo(file);
    assertThat(ask("nothing", 0)).isEmpty();
  }

  @Test
  void partnerAndVisitorsDoNotDisturbEachOther() throws Exception {
    try (ChannelClient client = new ChannelClient(TlsSettings.LOCAL_ONLY)) {
      LogChannel partner = client.connect(replica, 1, PATIENCE, new Deposits());
      partner.send(HELLO);
      assertThat(received.message()).isEqualTo(HELLO);
      assertThat(ask("file", file.length)).isEqualTo(file);
      partner.send(new Welcome());
      assertThat(received.message()).isEqualTo(new Welcome());
    }
  }

  @Test
  void orderThatEndsTheReplicaStillGetsItsAnswer() throws Exception {
    assertThat(ask("end", 1)).containsExactly(7);
    closing.join();
  }

  @Test
  void refusalSaysWhy() {
    assertThatThrownBy(() -> ask("weather", 100))
        .isInstanceOf(IOException.class)
        .hasMessage("the replica at %s gave no answer: no answer to weather", replica);
  }

  @Test
  void longerAnswerThanExpectedIsRefused() {
    assertThatThrownBy(() -> ask("file", file.length - 1))
        .hasMessageEndingWith("expected at most 4999999 bytes, found more");
  }

  @Test
  void replicaReadsNoFurtherThanTheOtherHost() throws Exception {
    CountDownLatch blocked = new CountDownLatch(1);
    CompletableFuture<Void> end = new CompletableFuture<>();
    OutputStream fullDisk =
        new OutputStream() {
          @Override
          public void write(int value) throws IOException {
            blocked.countDown();
            awaitUninterruptibly(slowAnswer);
            throw new IOException("disk full");
          }
        };
    Thread visitor =
        new Thread(() -> {
          try {
            Inquiry.ask(
                replica,
                TlsSettings.LOCAL_ONLY,
                "endless",
                PATIENCE,
                PATIENCE,
                Long.MAX_VALUE,
                fullDisk);
          } catch (IOException e) {
            end.completeExceptionally(e);
          }
        });
    visitor.start();
    blocked.await();
    // A pause alone could be a busy computer. The reader must wait, although the server answers.
    long before;
    do {
      before = endlessBytes.get();
      assertThat(before).isBetween(1L, 32L << 20);
      ask("nothing", 0);
    } while (endlessReader.getState() != Thread.State.TIMED_WAITING
        || before != endlessBytes.get());
    slowAnswer.countDown();
    assertThatThrownBy(() -> end.get(60, TimeUnit.SECONDS)).hasMessageContaining("disk full");
  }

  @Test
  void tooManyVisitorsAreToldToComeBack() throws Exception {
    List<LogChannel> waiting = new ArrayList<>();
    try (ChannelClient client = new ChannelClient(TlsSettings.LOCAL_ONLY)) {
      for (int i = 0; i < Visitors.MAX; i++) {
        LogChannel visitor = client.connect(replica, 0, PATIENCE, new Deposits());
        visitor.send(new Question("slow"));
        waiting.add(visitor);
      }
      String refusal = "";
      while (!refusal.contains("too many hosts")) { // once all of them have a thread
        try {
          ask("nothing", 0);
        } catch (IOException e) {
          refusal = e.getMessage();
        }
      }
    } finally {
      waiting.forEach(visitor -> visitor.close("the test ends"));
    }
  }

  @Test
  void oneConnectionServesOneQuestionAfterAnother() throws Exception {
    try (ChannelClient client = new ChannelClient(TlsSettings.LOCAL_ONLY)) {
      Deposits answers = new Deposits();
      LogChannel visitor = client.connect(replica, 0, PATIENCE, answers);
      for (int i = 0; i < 100; i++) {
        visitor.send(new Question("nothing"));
        assertThat(answers.message()).isInstanceOf(Answer.class);
      }
    }
  }

  @Test
  void repeatedQuestionReachesTheSuccessorAtTheSameAddress() throws Exception {
    for (int i = 0; i < 3; i++) {
      assertThat(RepeatedInquiry.ask(replica, TlsSettings.LOCAL_ONLY, "nothing", PATIENCE))
          .isEmpty();
    }
    server.close();
    server =
        ChannelServer.listen(
            replica,
            TlsSettings.LOCAL_ONLY,
            subject -> new ByteArrayInputStream(new byte[] {'2'}),
            partner -> received);
    assertThat(RepeatedInquiry.ask(replica, TlsSettings.LOCAL_ONLY, "nothing", PATIENCE))
        .isEqualTo("2");
  }

  @Test
  void repeatedQuestionDoesNotWaitForAReplicaThatHasEnded() {
    server.close();

    assertThatThrownBy(() ->
            RepeatedInquiry.ask(replica, TlsSettings.LOCAL_ONLY, "nothing", Duration.ofDays(1)))
        .hasMessageStartingWith("no replica runs at");
  }
}
