package vmft.mail;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import vmft.core.Daemon;
import vmft.packet.FrameSink;
import vmft.testing.HostileInput;

class MailboxTest {
  private final List<byte[]> network = new ArrayList<>();
  private final BlockingQueue<byte[]> guest = new LinkedBlockingQueue<>();
  private final AtomicInteger ends = new AtomicInteger();
  private final Mailbox mailbox = new Mailbox(guest::add, ends::incrementAndGet);
  private final FrameSink card = mailbox.before(network::add);

  @Test
  void answerInSeveralFramesReachesItsRequestAndNotTheNetwork() throws Exception {
    FutureTask<byte[]> answer = new FutureTask<>(() -> mailbox.exchange("ask".getBytes(UTF_8)));
    Daemon.start("asker", answer);
    MailFrame request = MailFrame.parse(guest.take()).orElseThrow();
    assertThat(UTF_8.decode(request.part()).toString()).isEqualTo("ask");

    card.send(fromGuest(request.id() + 2, false, "of an earlier replica".getBytes(UTF_8)));
    card.send(fromGuest(request.id(), true, "one ".getBytes(UTF_8)));
    card.send(new byte[60]);
    card.send(fromGuest(request.id(), false, "two".getBytes(UTF_8)));

    assertThat(answer.get()).asString(UTF_8).isEqualTo("one two");
    assertThat(network).containsExactly(new byte[60]);
  }

  @Test
  void frameFromTheNetworkCannotClaimToBeMail() {
    assertThat(Mailbox.isForged(MailFrame.toGuest(1, new byte[20]))).isTrue();
    assertThat(Mailbox.isForged(new byte[60])).isFalse();
    assertThat(Mailbox.isForged(new byte[3])).isFalse();
  }

  @Test
  void reportNamesProblemsAndCannotControlATerminal() {
    assertThat(mailbox.services()).isEmpty();
    card.send(
        fromGuest(
            MailFrame.REPORT,
            false,
            report(4096, "db healthy\nweb restarting it exited\u001b[2J\n?\nmain completed\n")));
    assertThat(mailbox.services().orElseThrow().lines())
        .containsExactly(
            "service db is healthy",
            "service web is RESTARTING: it exited?[2J",
            "its service has completed",
            "its volume is FULL; to enlarge it, repeat ./vmft up with a larger --volume");
  }

  @Test
  void watchEndsWithTheReportThatAllServicesRun() throws Exception {
    card.send(fromGuest(MailFrame.REPORT, false, report(1, "db running\nweb waiting\n")));
    FutureTask<Optional<String>> pending =
        new FutureTask<>(() -> {
          boolean started = false;
          while (!started) {
            started = new StartWatch(1).await(mailbox::exchange);
          }
          return mailbox.services().orElseThrow().pending();
        });
    Daemon.start("watch", pending);
    assertThat(new StartWatch(0).await(mailbox::exchange)).isFalse();
    card.send(fromGuest(MailFrame.REPORT, false, report(2, "db running\nweb healthy\n")));

    assertThat(pending.get()).isEmpty();
    assertThat(guest).isEmpty();
  }

  @Test
  void watchTakesNeitherAProblemNorAFreshStartForSteady() throws Exception {
    card.send(fromGuest(MailFrame.REPORT, false, report(1, "db restarting\n")));
    assertThat(new StartWatch(0).await(mailbox::exchange)).isFalse();
    card.send(fromGuest(MailFrame.REPORT, false, report(1, "db running restart 1\n")));
    assertThat(new StartWatch(Long.MAX_VALUE).await(mailbox::exchange)).isFalse();
  }

  @Test
  void oldReportSaysThatItDoesNotKnow() {
    assertThat(
            ServicesReport.parse(report(1 << 24, "db healthy\n"), Duration.ofSeconds(11))
                .orElseThrow()
                .lines())
        .containsExactly(
            "the state of its services is UNKNOWN: its guest has been silent for 11 s");
  }

  @Test
  void hostileGuestCannotBreakItsReplica() throws Exception {
    HostileInput.from(
            fromGuest(MailFrame.REPORT, false, report(1, "db running\n")),
            fromGuest(MailFrame.REPORT, true, new byte[1400]))
        .refusedWith(IOException.class)
        .feedTo(frame -> {
          card.send(frame);
          mailbox
              .services()
              .ifPresent(
                  it -> assertThat(it.lines()).allMatch(line -> line.matches("\\P{Cntrl}*")));
        });
  }

  private static byte[] report(long free, String lines) {
    byte[] text = lines.getBytes(UTF_8);
    return ByteBuffer.allocate(16 + text.length)
        .order(ByteOrder.LITTLE_ENDIAN)
        .putLong(1 << 30)
        .putLong(free)
        .put(text)
        .array();
  }

  private static byte[] fromGuest(long id, boolean more, byte[] part) {
    byte[] frame = MailFrame.toGuest(id, part);
    System.arraycopy(frame, 6, frame, 0, 6);
    frame[frame.length - part.length - 1] = (byte) (more ? 1 : 0);
    return frame;
  }

  @Test
  void orderToStopTheServicesIsNoticedBeforeTheGuestHasIt() throws Exception {
    FutureTask<Void> stop =
        new FutureTask<>(() -> {
          GuestCommand.stopServices(mailbox::exchange);
          return null;
        });
    Daemon.start("stop", stop);
    guest.take();
    stop.cancel(true);

    assertThat(ends).hasValue(1);
  }
}
