package vmft.channel;

import static vmft.testing.Fuzzing.accepts;
import static vmft.testing.Fuzzing.check;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import vmft.core.Term;
import vmft.log.EntryCodec;
import vmft.log.EntryDecoder;
import vmft.log.LogEntry;
import vmft.log.MalformedDataException;
import vmft.log.RandomEntries;
import vmft.testing.FuzzTarget;
import vmft.testing.Fuzzing;
import vmft.testing.Seed;
import vmft.testing.Steps;

/** A connection between replicas: its messages, their log entries, and heartbeats. */
final class ChannelFuzzTest implements FuzzTarget {
  @Test
  void survivesDamagedSequences() throws Exception {
    Fuzzing.briefly(this, 500);
  }

  @Override
  public List<String> aims() {
    return List.of(
        "vmft.channel.Frames",
        "vmft.channel.Message",
        "vmft.channel.QuestionCodec",
        "vmft.channel.Heartbeat",
        "vmft.log.Entry",
        "vmft.log.IdentityCodec");
  }

  @Override
  public List<byte[]> seeds() {
    List<byte[]> seeds = new ArrayList<>();
    for (int number = 0; number < 20; number++) {
      RandomMessages messages = new RandomMessages(number);
      Frames.Encoder encoder = new Frames.Encoder(1);
      Seed seed = new Seed().pick(number % 2);
      for (int i = 0; i < 4; i++) {
        byte[] frame = encoder.encode(i == 3 ? new Message.Question("offer") : messages.next(1));
        seed.pick(0, 200).bytes(Arrays.copyOfRange(frame, Frames.HEADER_BYTES, frame.length));
      }
      seeds.add(seed.build());
      seeds.add(
          new Seed().pick(0, 2).bytes(EntryCodec.pack(new RandomEntries(number).next(5))).build());
    }
    Heartbeat heartbeat = new Heartbeat(new Term("machine", 1), Heartbeat.Sender.PRIMARY, 7);
    seeds.add(new Seed().pick(0, 3).bytes(heartbeat.encode()).build());
    return seeds;
  }

  @Override
  public void run(Steps steps) throws Exception {
    Frames.Decoder decoder = new Frames.Decoder(steps.pick(2));
    while (steps.next()) {
      switch (steps.pick(4)) {
        case 0 -> receive(decoder, steps.pick(256), Frames.wrap(steps.bytes()));
        case 1 -> receive(decoder, steps.pick(256), steps.bytes());
        case 2 -> decodeEntries(steps.bytes());
        default ->
            Heartbeat.decode(ByteBuffer.wrap(steps.bytes())).ifPresent(ChannelFuzzTest::repeat);
      }
    }
  }

  /** The bytes arrive in two parts. */
  private static void receive(Frames.Decoder decoder, int first, byte[] bytes) throws Exception {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    List<Message> messages = new ArrayList<>();
    for (int limit : new int[] {Math.min(first, bytes.length), bytes.length}) {
      accepts(
          MalformedDataException.class,
          () -> decoder.decode(in.limit(limit)).ifPresent(messages::add));
    }
    for (Message message : messages) {
      check(!message.toString().isEmpty(), "message has no text");
      if (message instanceof Message.Batch batch) {
        check(batch.end().value() >= batch.first().value(), "batch ends before it begins");
        accepts(
            MalformedDataException.class,
            () -> EntryCodec.unpack(batch.entries(), batch.entryCount()));
      }
    }
  }

  /** A backup writes the entries that it accepts to its trace, so they must encode again. */
  private static void decodeEntries(byte[] packed) throws Exception {
    EntryDecoder decoder = new EntryDecoder(packed);
    List<LogEntry> entries = new ArrayList<>();
    boolean valid = true;
    while (valid && decoder.hasNext()) {
      valid = accepts(MalformedDataException.class, () -> entries.add(decoder.next()));
    }
    byte[] again = EntryCodec.pack(entries);
    check(
        Arrays.equals(EntryCodec.pack(EntryCodec.unpack(again, entries.size())), again),
        "entries change");
  }

  private static void repeat(Heartbeat heartbeat) {
    check(
        Heartbeat.decode(ByteBuffer.wrap(heartbeat.encode())).equals(Optional.of(heartbeat)),
        "heartbeat changes");
  }
}
