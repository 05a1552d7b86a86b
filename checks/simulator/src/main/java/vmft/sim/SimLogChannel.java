package vmft.sim;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.Map;
import vmft.channel.Frames;
import vmft.channel.Message;
import vmft.channel.Message.Batch;
import vmft.channel.Message.SnapshotPart;
import vmft.log.MalformedDataException;

/**
 * A logging channel: a TCP connection between the hosts. When it breaks, messages in flight are
 * lost, and each end notices after a while or never.
 */
final class SimLogChannel {
  /** Bytes in flight above which the sender must wait. */
  private static final long WINDOW = 4 << 10;

  private static final int MESSAGE_OVERHEAD = 32;

  private final SimWorld world;
  private final SimRandom random;
  private final Map<Role, Direction> towards = new EnumMap<>(Role.class);
  private boolean broken;

  SimLogChannel(SimWorld world, SimRandom worldRandom) {
    this.world = world;
    random = worldRandom.fork();
    boolean encoded = worldRandom.chance(10);
    for (Role role : Role.values()) {
      towards.put(role, new Direction(role, random.fork(), encoded));
    }
    world.faults.onChange(() -> towards.values().forEach(direction -> direction.stream.pump()));
  }

  void send(Role from, Message message) {
    if (!broken && towards.get(from).stream.isOpen()) {
      Direction other = towards.get(from.other());
      other.encoder.adopt(towards.get(from).decoder.term());
      other.send(message);
    }
  }

  boolean writable(Role from) {
    return towards.get(from.other()).hasRoom();
  }

  void read(Role at, boolean enabled) {
    towards.get(at).reading = enabled;
    towards.get(at).stream.pump();
  }

  /** Closes one end. The other end receives everything sent before, then the end of the stream. */
  void close(Role at) {
    if (towards.get(at).stream.isOpen()) {
      towards.get(at).shut();
      if (!broken) {
        Direction other = towards.get(at.other());
        other.stream.send(other.delay(), () -> other.end("closed by the " + at));
      }
    }
  }

  /**
   * @param connectionCloses false after a power failure, which the other end does not notice
   */
  void hostGone(Role role, boolean connectionCloses) {
    if (connectionCloses) {
      close(role);
    } else {
      towards.get(role).shut();
      broken = true;
    }
  }

  void cut() {
    broken = true;
    for (Direction direction : towards.values()) {
      direction.clear();
      if (random.chance(70)) {
        long delay = random.between(10 * MICROSECOND, 50 * MILLISECOND);
        world.time.after(delay, () -> direction.end("connection reset"));
      }
    }
  }

  private final class Direction {
    private final Role to;
    private final SimRandom random;
    private final Stream stream;

    /** Whether messages travel as bytes. If not, they travel as objects, which is faster. */
    private final boolean encoded;

    private final Frames.Encoder encoder = new Frames.Encoder(0);
    private final Frames.Decoder decoder = new Frames.Decoder(0);
    private boolean reading = true;
    private long bytesInFlight;

    Direction(Role to, SimRandom random, boolean encoded) {
      this.to = to;
      this.random = random;
      stream = new Stream(world.time, () -> reading && world.faults.channelDelivers());
      this.encoded = encoded;
    }

    void send(Message message) {
      int bytes = MESSAGE_OVERHEAD + payloadBytes(message);
      bytesInFlight += bytes;
      byte[] frame = encoded ? encoder.encode(message) : null;
      stream.send(
          delay(),
          () -> {
            Message received = frame == null ? message : decode(frame);
            Message handled = world.bug.received(to, received);
            long backlog = world.bug.backlog(to);
            if (backlog == 0) {
              deposit(handled, bytes);
            } else {
              world.time.after(backlog, () -> deposit(handled, bytes));
            }
          });
    }

    private void deposit(Message message, int bytes) {
      world.host(to).depositMessage(SimLogChannel.this, message, () -> taken(bytes));
    }

    private static int payloadBytes(Message message) {
      if (message instanceof Batch batch) {
        return batch.entries().length;
      }
      return message instanceof SnapshotPart part ? part.data().length : 0;
    }

    private Message decode(byte[] frame) {
      try {
        return decoder.decode(ByteBuffer.wrap(frame)).orElseThrow();
      } catch (MalformedDataException e) {
        throw new Violation("encoded messages can be decoded", e.getMessage());
      }
    }

    long delay() {
      long longest = random.chance(3) ? 10 * MILLISECOND : 400 * MICROSECOND;
      return random.between(
          30 * MICROSECOND, world.faults.channelSlow(to) ? 100 * MILLISECOND : longest);
    }

    private void taken(long bytes) {
      boolean full = !hasRoom();
      bytesInFlight -= bytes;
      if (full && hasRoom()) {
        world.host(to.other()).wake();
      }
    }

    boolean hasRoom() {
      return bytesInFlight < WINDOW;
    }

    void end(String reason) {
      if (stream.isOpen()) {
        shut();
        world.host(to).depositChannelClosed(SimLogChannel.this, reason);
      }
    }

    void shut() {
      stream.shut();
      bytesInFlight = 0;
    }

    void clear() {
      stream.clear();
      bytesInFlight = 0;
    }
  }
}
