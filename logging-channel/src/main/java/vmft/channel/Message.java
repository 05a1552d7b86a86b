package vmft.channel;

import java.util.List;
import java.util.Objects;
import vmft.core.ByteRange;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.packet.Contact;

/**
 * The messages primary and backup exchange over the logging channel. The primary opens with {@link
 * Hello}; once the backup has answered {@link Welcome}, the primary sends {@link Batch}es of log
 * entries and the backup sends {@link Acknowledgement}s.
 *
 * <p>A backup for a running machine opens with {@link Join}. After {@link Welcome} it also gets the
 * machine's state, as a {@link Snapshot} and its {@link SnapshotPart}s. It protects the machine
 * from {@link Begin} on.
 *
 * <p>With two backups, {@link Members} tells each of the other one. After a takeover, the remaining
 * backup opens a channel to the winner with {@link Rejoin}.
 *
 * <p>Other hosts open with a {@link Question} and get {@link Answer}s. They never become partners.
 *
 * <p>{@code channel.proto} defines the encoding, {@code docs/internals/PROTOCOL.md} the protocol.
 */
public sealed interface Message {
  /** The name of the channel that this message opens. */
  default ReplicaId channel() {
    return ReplicaId.NONE;
  }

  /**
   * A new backup asks a running machine for {@link Hello}.
   *
   * @param arbiter the arbiter replicas that both will use
   * @param machineVersion see {@link MachineIdentity#machineVersion}
   * @param second whether it is meant to join beside a backup
   */
  record Join(String arbiter, int machineVersion, Peer sender, boolean second) implements Message {
    public Join(String arbiter, int machineVersion) {
      this(arbiter, machineVersion, Peer.UNNAMED, false);
    }

    @Override
    public ReplicaId channel() {
      return sender.id();
    }

    public Join {
      Objects.requireNonNull(arbiter, "arbiter");
    }
  }

  /**
   * The primary asks to pair. The backup answers {@link Welcome} or {@link Refusal}.
   *
   * @param longestSilence between two signs of life that the primary expects from healthy hosts, in
   *     nanoseconds; 0 if it has no experience yet
   * @param arbiter the arbiter replicas that both will use
   * @param takesOver whether the backup is of a newer release, which cannot replay the log: it then
   *     continues the machine itself
   * @param silenceCap longest silence that a replica may tolerate, in nanoseconds; 0 for no cap
   */
  record Hello(
      MachineIdentity identity,
      long longestSilence,
      String arbiter,
      boolean takesOver,
      long silenceCap,
      Peer sender)
      implements Message {
    /** Creates a message without a cap or a name. */
    public Hello(MachineIdentity identity, long longestSilence, String arbiter, boolean takesOver) {
      this(identity, longestSilence, arbiter, takesOver, 0, Peer.UNNAMED);
    }

    public Hello {
      Objects.requireNonNull(identity, "identity");
      Objects.requireNonNull(arbiter, "arbiter");
    }
  }

  /**
   * The backup has the same initial state and is ready to replay.
   *
   * @param silenceCap as in {@link Hello}: the lower cap of both replicas
   * @param knowsWallClock false for a release before 1.3, which is refused
   */
  record Welcome(long silenceCap, boolean knowsWallClock) implements Message {
    /** Creates a message without a cap. */
    public Welcome() {
      this(0, true);
    }
  }

  /** The backup will not pair; {@code reason} says why in one line. */
  record Refusal(String reason) implements Message {}

  /**
   * Where the machine stood when its state was captured for a joining backup. The state itself
   * follows in {@link SnapshotPart}s, mixed with {@link Batch}es of the log from there on.
   *
   * @param logEnd the state includes the effect of every entry before this position
   * @param count instructions retired
   * @param guestTicks guest time that the machine has seen, in ticks of 100 ns
   * @param consoleTaken console bytes that the machine has taken since power-on
   * @param consoleWritten console bytes that it has written since power-on
   * @param announcement a gratuitous ARP for the machine; empty if it has not used an address yet
   * @param consoleOutput the last of the bytes written
   * @param changedOnDisk where a separate disk has changed since the snapshot before this one
   */
  record Snapshot(
      LogPosition logEnd,
      long count,
      long guestTicks,
      long consoleTaken,
      long consoleWritten,
      byte[] announcement,
      byte[] consoleOutput,
      List<ByteRange> changedOnDisk)
      implements Message {
    /** The most ranges, so that the message fits into a frame. */
    public static final int MAX_DISK_RANGES = 8192;

    public Snapshot {
      Objects.requireNonNull(logEnd, "logEnd");
      Objects.requireNonNull(announcement, "announcement");
      Objects.requireNonNull(consoleOutput, "consoleOutput");
      changedOnDisk = List.copyOf(changedOnDisk);
    }

    @Override
    public String toString() {
      return "Snapshot[at count " + count + ", log from " + logEnd.value() + "]";
    }
  }

  /** The next bytes of the machine's state. */
  record SnapshotPart(byte[] data) implements Message {
    public SnapshotPart {
      Objects.requireNonNull(data, "data");
    }

    @Override
    public String toString() {
      return "SnapshotPart[" + data.length + " bytes]";
    }
  }

  /**
   * A joining backup protects the machine from now on: outputs logged at or after {@code position}
   * wait for its acknowledgement, and it may claim the next term. It has received the whole state
   * and exactly the entries before {@code position}.
   */
  record Begin(LogPosition position) implements Message {
    public Begin {
      Objects.requireNonNull(position, "position");
    }
  }

  /**
   * The primary's last message: the backup shall continue the machine. The primary has sent the
   * whole log and releases no output any more, unless it wins the next term.
   *
   * @param reason one line
   */
  record HandOver(String reason) implements Message {}

  /**
   * The machine's term or its backups have changed, and this channel stays.
   *
   * @param other the backup that counts besides the receiver; {@link ReplicaId#NONE} if none does
   */
  record Members(long term, ReplicaId other) implements Message {}

  /**
   * Where the sender's log ends. The backup that a takeover has kept sends it first, and the winner
   * answers with its own. Whichever is ahead then sends the rest in {@link Batch}es.
   */
  record Rejoin(Peer sender, LogPosition logEnd, long horizon) implements Message {
    @Override
    public ReplicaId channel() {
      return sender.id();
    }
  }

  /**
   * Consecutive log entries, and how far the log is complete.
   *
   * @param first position of the first entry
   * @param entryCount number of entries; may be 0
   * @param entries the entries, packed by {@link vmft.log.EntryEncoder}
   * @param horizon the replay horizon: later entries have this instruction count or a higher one,
   *     so the backup may start any block below it
   * @param releasedEnd the primary has released every output logged before this position
   * @param guestTicks guest time at the primary when it made the batch, in ticks of 100 ns; after a
   *     takeover the guest's clock continues from here
   * @param commonEnd the other backup has the entries before this position; the end of this batch
   *     if there is none
   */
  record Batch(
      LogPosition first,
      int entryCount,
      byte[] entries,
      long horizon,
      LogPosition releasedEnd,
      long guestTicks,
      LogPosition commonEnd)
      implements Message {
    /** Creates a batch for the only backup. */
    public Batch(
        LogPosition first,
        int entryCount,
        byte[] entries,
        long horizon,
        LogPosition releasedEnd,
        long guestTicks) {
      this(first, entryCount, entries, horizon, releasedEnd, guestTicks, first.plus(entryCount));
    }

    public Batch {
      Objects.requireNonNull(first, "first");
      Objects.requireNonNull(entries, "entries");
      Objects.requireNonNull(releasedEnd, "releasedEnd");
    }

    /** Position after the last entry. */
    public LogPosition end() {
      return first.plus(entryCount);
    }
  }

  /**
   * The backup has received every entry before {@code receivedEnd}, but may not have replayed them
   * yet. The primary may now release the outputs of those entries.
   *
   * @param executedCount instructions the backup has executed; tells the primary how far the backup
   *     lags behind
   * @param contact how well the backup reaches the clients' network
   * @param obstacle why the backup could not take over now, in one line; empty if it could
   * @param silenceLimitMillis how long the backup tolerates a silent primary now; 0 if unknown
   * @param storedEnd on a durable machine, the outputs of later entries still wait for the backup's
   *     store; otherwise equal to {@code receivedEnd}
   */
  record Acknowledgement(
      LogPosition receivedEnd,
      long executedCount,
      Contact contact,
      String obstacle,
      int silenceLimitMillis,
      LogPosition storedEnd)
      implements Message {
    public Acknowledgement {
      Objects.requireNonNull(receivedEnd, "receivedEnd");
      Objects.requireNonNull(obstacle, "obstacle");
    }

    public boolean networkConnected() {
      return contact != Contact.NONE;
    }

    /** Creates the message of a backup without a store. */
    public Acknowledgement(
        LogPosition receivedEnd,
        long executedCount,
        boolean networkConnected,
        String obstacle,
        int silenceLimitMillis) {
      this(
          receivedEnd,
          executedCount,
          Contact.of(networkConnected),
          obstacle,
          silenceLimitMillis,
          receivedEnd);
    }

    /** Creates the message of a backup that does not report its silence limit. */
    public Acknowledgement(
        LogPosition receivedEnd, long executedCount, boolean networkConnected, String obstacle) {
      this(receivedEnd, executedCount, networkConnected, obstacle, 0);
    }

    /** The same from a backup that could take over. */
    public Acknowledgement(LogPosition receivedEnd, long executedCount, boolean networkConnected) {
      this(receivedEnd, executedCount, networkConnected, "");
    }
  }

  /**
   * Any host asks a replica about itself or its machine.
   *
   * @param subject a word, or the digest of a file
   */
  record Question(String subject) implements Message {
    public Question {
      Objects.requireNonNull(subject, "subject");
    }
  }

  /**
   * The next bytes of the answer to a {@link Question}.
   *
   * @param last whether they are the last ones
   */
  record Answer(byte[] data, boolean last) implements Message {
    public Answer {
      Objects.requireNonNull(data, "data");
    }

    @Override
    public String toString() {
      return "Answer[" + data.length + " bytes]";
    }
  }
}
