package vmft.protocol;

import java.time.Duration;
import vmft.core.TimeLimit;
import vmft.replay.DigestSchedule;

/**
 * Timeouts and limits of the protocol.
 *
 * @param networkLimit how long the backup alone may be connected to the clients' network before it
 *     continues the machine; longer than a connection to the switch takes
 * @param digests when the state's digest goes into the log
 */
public record ProtocolSettings(
    Silence silence, Log log, Questions questions, Duration networkLimit, DigestSchedule digests) {
  /**
   * When a replica suspects the other one.
   *
   * @param heartbeatInterval time between two heartbeats
   * @param limit silence after which the other replica is suspected if both hosts are quiet; a busy
   *     host gets more time
   * @param firstLimit the same between hosts that do not know each other yet
   * @param startGrace how long after pairing silence does not count, because two new processes run
   *     cold code; a broken connection counts at once
   * @param cap longest silence that either replica of a protected machine tolerates, however busy
   *     the hosts are; zero for no cap. The other replica adopts it when they pair
   */
  public record Silence(
      Duration heartbeatInterval,
      Duration limit,
      Duration firstLimit,
      Duration startGrace,
      Duration cap) {
    public Silence {
      require(
          !heartbeatInterval.isZero() && limit.compareTo(heartbeatInterval.multipliedBy(3)) >= 0,
          "silence limit must be at least three heartbeat intervals");
      require(firstLimit.compareTo(limit) >= 0, "first silence limit must not be the shorter one");
      require(cap.isZero() || cap.compareTo(limit) >= 0, "silence cap must not be below the limit");
    }
  }

  /**
   * How the log travels, and how much of it may be under way.
   *
   * @param busyInterval how long outputs may wait to share a batch while the guest runs on. Each
   *     batch costs both hosts system calls and wake-ups.
   * @param flushInterval how long log entries may wait to share a batch
   * @param keepAliveInterval maximum time between two batches, and between two acknowledgements
   * @param idleInterval the same while a protected machine has nothing new to report
   * @param maxBatchBytes approximate size of a batch
   * @param maxUnacknowledgedBytes unacknowledged log at which the guest waits; some seconds of a
   *     busy guest
   * @param maxHeldOutputBytes held outputs before the guest waits
   * @param maxWaitingBytes approximate memory of log that the backup has not replayed; beyond it
   *     the backup stops reading, and flow control slows the primary down
   */
  public record Log(
      Duration busyInterval,
      Duration flushInterval,
      Duration keepAliveInterval,
      Duration idleInterval,
      int maxBatchBytes,
      long maxUnacknowledgedBytes,
      long maxHeldOutputBytes,
      long maxWaitingBytes) {
    public Log {
      require(
          busyInterval.compareTo(flushInterval) <= 0,
          "busy interval must not exceed flush interval");
      require(
          flushInterval.compareTo(keepAliveInterval) <= 0,
          "flush interval must not exceed keep-alive");
    }
  }

  /**
   * How the arbiter is asked.
   *
   * @param timeout how long one question may take
   * @param pause before an unanswered question is repeated
   */
  public record Questions(Duration timeout, Duration pause) {}

  /** A few hundred digests a second for a busy guest that has just started. */
  public static final long DEFAULT_DIGEST_EVERY = 1_000_000;

  /**
   * The default silence limit. Only a frozen or disconnected host is detected by silence; the death
   * of a process breaks its connections at once. Shorter limits would gain little, because clients
   * retry every few hundred milliseconds.
   */
  public static final int DEFAULT_SILENCE_MILLIS = 500;

  // The other defaults. The records above say what each one means.
  static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(25);
  private static final int SIGNALS_PER_LIMIT = 20;
  private static final int KEEP_ALIVES_PER_SHORT_LIMIT = 10;
  private static final int HEARTBEATS_PER_SHORT_LIMIT = 4;
  private static final long MAX_SIGNAL_MILLIS = 250;
  private static final long FIRST_SILENCE_MILLIS = 1_000;
  private static final Duration START_GRACE = TimeLimit.ofMillis(2_400);
  private static final Duration BUSY_INTERVAL = Duration.ofMillis(1);
  private static final Duration FLUSH_INTERVAL = Duration.ofMillis(5);
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofMillis(25);
  private static final int MAX_BATCH_BYTES = 64 << 10;
  private static final long MAX_UNACKNOWLEDGED_BYTES = 8L << 20;
  private static final long MAX_HELD_OUTPUT_BYTES = 16L << 20;
  private static final long MAX_WAITING_BYTES = 64L << 20;
  private static final Duration QUESTION_TIMEOUT = TimeLimit.ofSeconds(2);
  private static final Duration QUESTION_PAUSE = Duration.ofMillis(100);
  private static final Duration NETWORK_LIMIT = Duration.ofSeconds(2);

  public ProtocolSettings {
    require(
        silence.limit.compareTo(log.keepAliveInterval.multipliedBy(3)) >= 0,
        "silence limit must be at least three keep-alive intervals");
  }

  private static void require(boolean holds, String message) {
    if (!holds) {
      throw new IllegalArgumentException(message);
    }
  }

  /** Settings for two hosts on one network. */
  public static ProtocolSettings defaults() {
    return withSilenceLimit(DEFAULT_SILENCE_MILLIS);
  }

  /** The defaults with another silence limit, at least 100 ms. */
  public static ProtocolSettings withSilenceLimit(long millis) {
    return new ProtocolSettings(
        new Silence(
            HEARTBEAT_INTERVAL,
            Duration.ofMillis(millis),
            Duration.ofMillis(Math.max(FIRST_SILENCE_MILLIS, millis)),
            START_GRACE,
            Duration.ZERO),
        new Log(
            BUSY_INTERVAL,
            FLUSH_INTERVAL,
            KEEP_ALIVE_INTERVAL,
            KEEP_ALIVE_INTERVAL,
            MAX_BATCH_BYTES,
            MAX_UNACKNOWLEDGED_BYTES,
            MAX_HELD_OUTPUT_BYTES,
            MAX_WAITING_BYTES),
        new Questions(QUESTION_TIMEOUT, QUESTION_PAUSE),
        NETWORK_LIMIT,
        DigestSchedule.growingFrom(DEFAULT_DIGEST_EVERY));
  }

  /**
   * Sends signs of life only as often as the silence limit needs, which saves an idle machine most
   * of its CPU time. A partner with the default limit still hears enough. The channel may be silent
   * for longer than the heartbeats, so an idle pair mostly sends those.
   */
  public ProtocolSettings withFewSignals() {
    long limit = silence.limit.toMillis();
    long rare = limit / SIGNALS_PER_LIMIT;
    long usual = Math.min(limit, DEFAULT_SILENCE_MILLIS);
    Duration interval = signalInterval(Math.max(rare, usual / KEEP_ALIVES_PER_SHORT_LIMIT));
    Duration heartbeat = signalInterval(Math.max(rare, usual / HEARTBEATS_PER_SHORT_LIMIT));
    return new ProtocolSettings(
        new Silence(heartbeat, silence.limit, silence.firstLimit, silence.startGrace, silence.cap),
        new Log(
            log.busyInterval,
            log.flushInterval,
            interval,
            Duration.ofMillis(FailureDetector.TCP_FACTOR * usual / HEARTBEATS_PER_SHORT_LIMIT),
            log.maxBatchBytes,
            log.maxUnacknowledgedBytes,
            log.maxHeldOutputBytes,
            log.maxWaitingBytes),
        questions,
        networkLimit,
        digests);
  }

  /** Whether the keep-alives of an idle pair may wait for the turn of the next heartbeat. */
  boolean hasRareKeepAlives() {
    return log.idleInterval.compareTo(silence.heartbeatInterval) > 0;
  }

  private static Duration signalInterval(long millis) {
    return Duration.ofMillis(
        Math.max(HEARTBEAT_INTERVAL.toMillis(), Math.min(millis, MAX_SIGNAL_MILLIS)));
  }

  /** See {@link Silence#cap}. */
  public ProtocolSettings withSilenceCap(Duration cap) {
    Silence capped =
        new Silence(
            silence.heartbeatInterval, silence.limit, silence.firstLimit, silence.startGrace, cap);
    return new ProtocolSettings(capped, log, questions, networkLimit, digests);
  }

  /**
   * @param instructions initial distance between two digests; it grows with the run; 0 turns them
   *     off
   * @param fullEach every Nth digest includes memory, which stops the guest for some milliseconds;
   *     0 for only the last one
   */
  public ProtocolSettings withDigests(long instructions, int fullEach) {
    return new ProtocolSettings(
        silence,
        log,
        questions,
        networkLimit,
        DigestSchedule.growingFrom(instructions).withFullEach(fullEach));
  }
}
