package vmft.demo.linux;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import vmft.picture.PictureData.Check;

/** What must hold for users of a Linux guest after a failover, checked from what they saw. */
final class LinuxProof {
  /** A busy computer may notice things this much later, in microseconds. */
  private static final long SLACK_MICROS = 250_000;

  /**
   * A reading of the guest's clock.
   *
   * @param askedNanos on this process's monotonic clock
   * @param answeredNanos on the same clock
   * @param guestMicros what the guest's clock said in between
   */
  record ClockSample(long askedNanos, long answeredNanos, long guestMicros) {
    long middleNanos() {
      return askedNanos + (answeredNanos - askedNanos) / 2;
    }

    long uncertaintyNanos() {
      return answeredNanos - askedNanos;
    }
  }

  private LinuxProof() {}

  /**
   * The client never connected again, and the server still knows it as the same client.
   *
   * @param broken why the connection broke; empty if it did not
   * @param before the server's number for the connection before the fault, if it has one
   */
  static Check sameConnection(
      int answers, int localPort, String broken, OptionalLong before, OptionalLong after) {
    boolean same = broken.isEmpty() && before.equals(after);
    String evidence = "%d answers on local port %d".formatted(answers, localPort);
    if (!broken.isEmpty()) {
      evidence = "broken after %d answers: %s".formatted(answers, broken);
    } else if (!same) {
      evidence += "; the server said %s before and %s after".formatted(before, after);
    } else if (before.isPresent()) {
      evidence += "; client %d for the server".formatted(before.getAsLong());
    }
    return new Check(same, "the TCP connection survived", evidence);
  }

  /**
   * Every increment returned one more than the one before, and the last value is stored.
   *
   * @param first value before the first increment
   * @param values that the increments returned, in order
   */
  static Check counter(long first, List<Long> values, long stored) {
    String claim = "no increment of the counter was lost or repeated";
    long expected = first;
    for (long value : values) {
      expected++;
      if (value != expected) {
        String fault = value > expected ? "gap" : "repeat";
        return new Check(
            false, claim, "%s: expected %d, found %d".formatted(fault, expected, value));
      }
    }
    return new Check(
        stored == expected && !values.isEmpty(),
        claim,
        "%d to %d; the server has stored %d".formatted(first + 1, expected, stored));
  }

  /** No connection was opened, reset or closed, and everything sent twice was the same. */
  static Check packets(TcpCapture capture) {
    boolean undisturbed =
        capture.connections() == 1
            && capture.opened() == 0
            && capture.reset() == 0
            && capture.closed() == 0;
    boolean consistent =
        capture.differentBytes() == 0 && capture.missingBytes() == 0 && capture.bytes() > 0;
    return new Check(
        undisturbed && consistent,
        "on the wire it is one connection, and retransmitted data is identical",
        "%d connection, %d SYN, %d RST, %d FIN; %d bytes sent, %d again, %d different, %d missing"
            .formatted(
                capture.connections(),
                capture.opened(),
                capture.reset(),
                capture.closed(),
                capture.bytes(),
                capture.repeatedBytes(),
                capture.differentBytes(),
                capture.missingBytes()));
  }

  /** A clock of the guest never runs backwards and loses no more than the failover took. */
  static Check clock(String clock, List<ClockSample> samples, long faultNanos, long liveNanos) {
    String claim = "the guest's %s never ran backwards".formatted(clock);
    Optional<Long> lost = lostMicros(samples, faultNanos, liveNanos);
    if (lost.isEmpty()) {
      return new Check(false, claim, "no readings from both before and after the failure");
    }
    boolean forwards = true;
    for (int i = 1; i < samples.size(); i++) {
      forwards &= samples.get(i).guestMicros() >= samples.get(i - 1).guestMicros();
    }
    return new Check(
        forwards && isWithinFailover(lost.get(), faultNanos, liveNanos),
        claim,
        "%d readings; it lost %d ms".formatted(samples.size(), lost.get() / 1_000));
  }

  /**
   * How far the guest's clock fell behind this computer's across a failover, from the most precise
   * reading on each side.
   */
  static Optional<Long> lostMicros(List<ClockSample> samples, long faultNanos, long liveNanos) {
    Comparator<ClockSample> byUncertainty = Comparator.comparingLong(ClockSample::uncertaintyNanos);
    List<ClockSample> early =
        samples.stream().filter(s -> s.answeredNanos() <= faultNanos).toList();
    // In its first second, the guest still sets its date.
    Optional<ClockSample> before = early.stream().skip(early.size() / 2).min(byUncertainty);
    Optional<ClockSample> after =
        samples.stream().filter(s -> s.askedNanos() >= liveNanos).min(byUncertainty);
    if (before.isEmpty() || after.isEmpty()) {
      return Optional.empty();
    }
    long host = (after.get().middleNanos() - before.get().middleNanos()) / 1_000;
    return Optional.of(host - (after.get().guestMicros() - before.get().guestMicros()));
  }

  private static boolean isWithinFailover(long lostMicros, long faultNanos, long liveNanos) {
    long failover = Math.max(0, liveNanos - faultNanos) / 1_000;
    return lostMicros >= -SLACK_MICROS && lostMicros <= failover + SLACK_MICROS;
  }

  /** The shell at the console is the same process and still has its variable. */
  static Check shell(String claim, List<ShellProbe.Sample> samples, String kept, long liveNanos) {
    List<ShellProbe.Sample> after =
        samples.stream().filter(sample -> sample.nanos() > liveNanos).toList();
    if (after.isEmpty() || after.size() == samples.size()) {
      return new Check(
          false,
          claim,
          "%d answers, %d of them after the failure".formatted(samples.size(), after.size()));
    }
    int process = samples.get(0).process();
    ShellProbe.Sample last =
        after.stream()
            .filter(sample -> sample.process() != process || !sample.kept().equals(kept))
            .findFirst()
            .orElse(after.getLast());
    return new Check(
        last.process() == process && last.kept().equals(kept),
        claim,
        "process %d with V=%s before, process %d with V=%s after"
            .formatted(process, kept, last.process(), last.kept()));
  }
}
