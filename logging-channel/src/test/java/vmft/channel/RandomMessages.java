package vmft.channel;

import java.util.Random;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Answer;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Begin;
import vmft.channel.Message.HandOver;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Join;
import vmft.channel.Message.Question;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Snapshot;
import vmft.channel.Message.SnapshotPart;
import vmft.channel.Message.Welcome;
import vmft.core.ByteRange;
import vmft.core.Term;
import vmft.log.EntryCodec;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.log.RandomEntries;
import vmft.packet.Contact;

/** Generates messages of every type from a seed. */
public final class RandomMessages {
  private final Random random;

  public RandomMessages(long seed) {
    this.random = new Random(seed);
  }

  public Message next(long term) {
    return switch (random.nextInt(14)) {
      case 0 ->
          new Hello(
              identity(term),
              anyLong(),
              "t1=host:" + random.nextInt(9_999),
              random.nextBoolean(),
              anyLong(),
              peer());
      case 1 -> new Welcome(anyLong(), random.nextBoolean());
      case 2 -> new Refusal("reason " + random.nextInt());
      case 3 -> {
        LogPosition end = new LogPosition(anyLong());
        yield new Acknowledgement(
            end,
            anyLong(),
            Contact.values()[random.nextInt(Contact.values().length)],
            random.nextBoolean() ? "" : "obstacle " + random.nextInt(),
            random.nextInt(60_001),
            end);
      }
      case 4 ->
          new Join(
              "t1=host:" + random.nextInt(9_999), random.nextInt(9), peer(), random.nextBoolean());
      case 5 -> snapshot();
      case 6 -> new SnapshotPart(bytes(random.nextInt(2_000)));
      case 7 -> new Begin(new LogPosition(anyLong()));
      case 8 -> new HandOver("reason " + random.nextInt());
      case 9 -> new Question("file " + random.nextInt());
      case 10 -> new Answer(bytes(random.nextInt(2_000)), random.nextBoolean());
      case 11 -> new Message.Members(anyLong(), peer().id());
      case 12 -> new Message.Rejoin(peer(), new LogPosition(anyLong()), anyLong());
      default -> batch();
    };
  }

  public MachineIdentity identity(long term) {
    return new MachineIdentity(
        new Term("machine-" + random.nextInt(), term),
        Long.toHexString(random.nextLong()),
        "ram=64M\nnet=" + random.nextBoolean(),
        "engine " + random.nextInt(9),
        random.nextLong());
  }

  private Peer peer() {
    return random.nextBoolean()
        ? Peer.UNNAMED
        : new Peer(new ReplicaId(Long.toHexString(anyLong())), "host" + random.nextInt(9));
  }

  private Batch batch() {
    int entryCount = random.nextInt(5);
    long first = anyLong() >>> 1;
    return new Batch(
        new LogPosition(first),
        entryCount,
        EntryCodec.pack(new RandomEntries(random.nextLong()).next(entryCount)),
        anyLong(),
        new LogPosition((first + entryCount) >>> random.nextInt(63)),
        anyLong(),
        new LogPosition((first + entryCount) >>> random.nextInt(63)));
  }

  private Snapshot snapshot() {
    return new Snapshot(
        new LogPosition(anyLong()),
        anyLong(),
        anyLong(),
        anyLong(),
        100 + anyLong() / 2,
        bytes(42),
        bytes(random.nextInt(100)),
        random
            .longs(random.nextInt(4), 0, 1L << 50)
            .mapToObj(it -> new ByteRange(it, 2 * it + 1))
            .toList());
  }

  private byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }

  private long anyLong() {
    return random.nextLong() >>> (1 + random.nextInt(62));
  }
}
