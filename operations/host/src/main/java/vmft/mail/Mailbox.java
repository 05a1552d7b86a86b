package vmft.mail;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import vmft.core.TimeLimit;
import vmft.packet.FilteredSink;
import vmft.packet.FrameSink;

/** A replica's end of the mail. It stands between the machine and its cable. Thread-safe. */
public final class Mailbox {
  /** The longest message in either direction. */
  static final int MAX_BYTES = 62 << 10;

  /** The guest answers within a second, unless it or its outputs are paused. */
  public static final Duration PATIENCE = TimeLimit.ofSeconds(3);

  /** Leaves threads for the other questions that a replica answers. */
  private static final int MAX_WAITING = 10;

  private final Consumer<byte[]> guest;
  private final Runnable onServicesEnd;
  private final Map<Long, Arrival> waiting = new HashMap<>();
  private final ByteArrayOutputStream nextReport = new ByteArrayOutputStream();

  /** The guest's last report, or null before the first one. */
  private byte[] report;

  private long reportedAt;

  /** When a service last changed its state. */
  private long changedAt;

  private record Arrival(ByteArrayOutputStream parts, CompletableFuture<byte[]> answer) {}

  /**
   * @param guest takes frames for the machine
   * @param onServicesEnd runs before the guest gets an order to stop or restart services
   */
  public Mailbox(Consumer<byte[]> guest, Runnable onServicesEnd) {
    this.guest = guest;
    this.onServicesEnd = onServicesEnd;
  }

  /**
   * Whether a frame from the network pretends to come from the mailbox. Only the mailbox may send
   * such frames, because the guest obeys them.
   */
  public static boolean isForged(byte[] frameFromNetwork) {
    return MailFrame.isFromMailbox(frameFromNetwork);
  }

  /** Whether a frame of the guest is a part of its supervisor's report. */
  public static boolean isReport(byte[] frameOfGuest) {
    return MailFrame.isToMailbox(frameOfGuest)
        && MailFrame.parse(frameOfGuest).filter(it -> it.id() == MailFrame.REPORT).isPresent();
  }

  /** Takes the mail out of what the machine transmits. */
  public FrameSink before(FrameSink cable) {
    return new FilteredSink(cable, this::takes);
  }

  private boolean takes(byte[] frame) {
    boolean isMail = MailFrame.isToMailbox(frame);
    if (isMail) {
      MailFrame.parse(frame).ifPresent(this::receive);
    }
    return isMail;
  }

  private synchronized void receive(MailFrame frame) {
    Arrival arrival = waiting.get(frame.id());
    if (frame.id() == MailFrame.REPORT && completes(nextReport, frame)) {
      byte[] last = report;
      report = nextReport.toByteArray();
      reportedAt = System.nanoTime();
      if (last == null || !ServicesReport.haveSameServices(last, report)) {
        changedAt = reportedAt;
        notifyAll();
      }
      nextReport.reset();
    } else if (arrival != null && completes(arrival.parts, frame)) {
      arrival.answer.complete(arrival.parts.toByteArray());
    }
  }

  private static boolean completes(ByteArrayOutputStream message, MailFrame frame) {
    byte[] part = new byte[Math.min(frame.part().remaining(), MAX_BYTES - message.size())];
    frame.part().get(part);
    message.writeBytes(part);
    return !frame.more();
  }

  /**
   * What the guest has last said about its services; empty if it has said nothing to this replica.
   */
  public synchronized Optional<ServicesReport> services() {
    return Optional.ofNullable(report)
        .flatMap(it -> ServicesReport.parse(it, Duration.ofNanos(System.nanoTime() - reportedAt)));
  }

  private synchronized boolean awaitStart(StartWatch watch) throws InterruptedException {
    long deadline = System.nanoTime() + StartWatch.LIMIT.toNanos();
    while (services().flatMap(ServicesReport::problem).isEmpty()) {
      long now = System.nanoTime();
      long untilSteady =
          services().filter(it -> it.pending().isEmpty()).isPresent()
              ? TimeUnit.MILLISECONDS.toNanos(watch.steadyMillis()) - (now - changedAt)
              : Long.MAX_VALUE;
      if (untilSteady <= 0 || deadline - now <= 0) {
        return untilSteady <= 0;
      }
      TimeUnit.NANOSECONDS.timedWait(this, Math.min(untilSteady, deadline - now));
    }
    return false;
  }

  /**
   * Sends a request to the guest, and waits for its answer. It answers a {@link StartWatch} itself.
   *
   * @throws IOException with one line if none arrives; the request may have taken effect
   */
  public byte[] exchange(byte[] request) throws IOException {
    long id = ThreadLocalRandom.current().nextLong() | 1;
    List<byte[]> parts = GuestCommand.split(request);
    Arrival arrival = new Arrival(new ByteArrayOutputStream(), new CompletableFuture<>());
    synchronized (this) {
      if (parts.get(0).length > MAX_BYTES || waiting.size() == MAX_WAITING) {
        throw new IOException("too many commands wait for the guest");
      }
      waiting.put(id, arrival);
    }
    try {
      Optional<StartWatch> watch = StartWatch.parse(request);
      if (watch.isPresent()) {
        return StartWatch.answer(awaitStart(watch.get()));
      }
      if (GuestCommand.endsServices(request)) {
        onServicesEnd.run();
      }
      for (int i = 0; i < parts.size(); i++) {
        guest.accept(
            MailFrame.toGuest(i == parts.size() - 1 ? id : MailFrame.UNANSWERED, parts.get(i)));
      }
      return arrival.answer.get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("its guest does not answer", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the process ends");
    } finally {
      synchronized (this) {
        waiting.remove(id);
      }
    }
  }
}
