package vmft.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Join;
import vmft.channel.Message.Question;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Welcome;
import vmft.channel.wire.ChannelProto;
import vmft.channel.wire.ChannelProto.Envelope;
import vmft.log.EntryCodec;
import vmft.log.LogEntry.TimerExpired;
import vmft.log.LogPosition;
import vmft.log.MalformedDataException;
import vmft.testing.HostileInput;

class FramesTest {
  private static final long TERM = 3;

  private final Frames.Encoder encoder = new Frames.Encoder(TERM);
  private final Frames.Decoder decoder = new Frames.Decoder(TERM);

  @Test
  void messagesOfEveryTypeRoundTripInOrder() throws MalformedDataException {
    RandomMessages messages = new RandomMessages(1);
    ByteArrayOutputStream wire = new ByteArrayOutputStream();
    List<Message> sent = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      sent.add(messages.next(TERM));
      wire.writeBytes(encoder.encode(sent.get(i)));
    }

    ByteBuffer in = ByteBuffer.wrap(wire.toByteArray());
    for (Message expected : sent) {
      assertThat(decoder.decode(in)).get().usingRecursiveComparison().isEqualTo(expected);
    }
    assertThat(decoder.decode(in)).isEmpty();
  }

  @Test
  void waitsForCompleteFrame() throws MalformedDataException {
    byte[] frame = encoder.encode(new Refusal("other image"));
    for (int length = 0; length < frame.length; length++) {
      ByteBuffer part = ByteBuffer.wrap(frame, 0, length);
      assertThat(decoder.decode(part)).isEmpty();
      assertThat(part.position()).isZero();
    }
    assertThat(decoder.decode(ByteBuffer.wrap(frame))).contains(new Refusal("other image"));
  }

  @Test
  void batchWithOneTimerEntryTakesAtMost45Bytes() {
    long count = 40_000_000_000L;
    byte[] packed = EntryCodec.pack(List.of(new TimerExpired(count)));
    LogPosition position = new LogPosition(500_000);
    Frames.Encoder late = new Frames.Encoder(TERM);
    for (int i = 0; i < 20_000; i++) {
      late.encode(new Welcome());
    }

    byte[] frame =
        late.encode(new Batch(position, 1, packed, count + 1, position.plus(1), 10_000_000L * 600));

    assertThat(frame.length).isLessThanOrEqualTo(45);
  }

  @Test
  void rejectsAnyFlippedBit() {
    byte[] frame =
        encoder.encode(new Hello(new RandomMessages(5).identity(TERM), 0, "t1=a:1", false));
    for (int bit = 0; bit < frame.length * 8; bit++) {
      byte[] damaged = frame.clone();
      damaged[bit / 8] ^= (byte) (1 << bit % 8);
      assertThat(messageIn(damaged)).as("bit=%d", bit).isEmpty();
    }
  }

  /** With valid checksums, as an attacker would make them. */
  @Test
  void hostileFrameYieldsValidMessageOrOneLineError() {
    RandomMessages messages = new RandomMessages(9);
    byte[][] payloads = new byte[50][];
    Arrays.setAll(
        payloads,
        i -> {
          byte[] frame = new Frames.Encoder(TERM).encode(messages.next(TERM));
          return Arrays.copyOfRange(frame, Frames.HEADER_BYTES, frame.length);
        });
    HostileInput.from(payloads)
        .refusedWith(MalformedDataException.class)
        .feedTo(payload -> {
          ByteBuffer frame = ByteBuffer.wrap(Frames.wrap(payload));
          Message message = new Frames.Decoder(TERM).decode(frame).orElseThrow();
          if (message instanceof Batch batch) {
            EntryCodec.unpack(batch.entries(), batch.entryCount());
          }
          new Frames.Encoder(TERM).encode(message);
        });
  }

  @Test
  void garbageNeverDecodes() {
    Random random = new Random(9);
    for (int round = 0; round < 2_000; round++) {
      byte[] garbage = new byte[random.nextInt(64)];
      random.nextBytes(garbage);
      assertThat(messageIn(garbage)).isEmpty();
    }
  }

  @Test
  void rejectsWrongChecksum() {
    byte[] frame = encoder.encode(new Welcome());
    frame[frame.length - 1] ^= 1;
    assertRefused(frame, "frame: expected CRC32C [0-9a-f]{8}, found [0-9a-f]{8}");
  }

  @Test
  void rejectsExcessiveLength() {
    byte[] request = "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    assertRefused(request, "frame: expected a length of at most 65536 bytes, found 1195725856");
  }

  @Test
  void rejectsGapInSequence() {
    encoder.encode(new Welcome());
    assertRefused(encoder.encode(new Welcome()), "frame: gap in the sequence: expected 0, found 1");
  }

  @Test
  void rejectsRepeatedFrame() throws MalformedDataException {
    byte[] frame = encoder.encode(new Welcome());
    decoder.decode(ByteBuffer.wrap(frame));
    assertRefused(frame, "frame: repeat in the sequence: expected 1, found 0");
  }

  @Test
  void rejectsOtherTerm() {
    assertRefused(
        new Frames.Encoder(TERM + 1).encode(new Welcome()), "frame: expected term 3, found 4");
  }

  @Test
  void rejectsFrameWithoutTerm() {
    byte[] frame = Frames.wrap(Envelope.getDefaultInstance().toByteArray());
    assertThatThrownBy(() -> new Frames.Decoder(0).decode(ByteBuffer.wrap(frame)))
        .isInstanceOf(MalformedDataException.class)
        .hasMessage("frame: expected term 1 or above, found 0");
  }

  @Test
  void newBackupLearnsTermFromHello() throws MalformedDataException {
    Frames.Encoder joining = new Frames.Encoder(0);
    Frames.Decoder live = new Frames.Decoder(0);
    live.decode(ByteBuffer.wrap(joining.encode(new Join("t1=host:1", 0))));
    assertThat(live.term()).isZero();

    Frames.Decoder answers = new Frames.Decoder(0);
    Hello hello = new Hello(new RandomMessages(5).identity(TERM), 0, "t1=a:1", false);
    answers.decode(ByteBuffer.wrap(new Frames.Encoder(0).encode(hello)));
    assertThat(answers.term()).isEqualTo(TERM);

    joining.adopt(answers.term());
    live.decode(ByteBuffer.wrap(joining.encode(new Welcome())));
    assertThat(live.term()).isEqualTo(TERM);
  }

  @Test
  void adoptsTermOfFirstFrame() throws MalformedDataException {
    Frames.Decoder open = new Frames.Decoder(0);
    open.decode(ByteBuffer.wrap(encoder.encode(new Welcome())));
    assertThat(open.term()).isEqualTo(TERM);
    byte[] other = new Frames.Encoder(TERM + 1).encode(new Welcome());
    assertThatThrownBy(() -> open.decode(ByteBuffer.wrap(other)))
        .isInstanceOf(MalformedDataException.class);
  }

  @Test
  void rejectsOtherProtocolVersionWithAdvice() {
    Envelope.Builder envelope = Envelope.newBuilder().setTerm(3);
    envelope.getHelloBuilder().setProtocolVersion(9);
    assertRefused(
        Frames.wrap(envelope.build().toByteArray()),
        "protocol version: expected 8, found 9; run the same version of vmft on both hosts");
  }

  @Test
  void rejectsQuestionsThatItDoesNotUnderstand() {
    byte[] question = {0, 1, 7, 's'};
    assertThatThrownBy(() -> new Frames.Decoder(0).decode(ByteBuffer.wrap(Frames.wrap(question))))
        .hasMessage(
            "protocol version: expected 8, found 7; run the same version of vmft on both hosts");
    byte[] unknown = {0, 3, 0};
    assertRefused(Frames.wrap(unknown), "frame: expected a question or an answer, found 3");
  }

  @Test
  void rejectsLongQuestion() throws MalformedDataException {
    assertThat(decoder.decode(ByteBuffer.wrap(encoder.encode(new Question("first"))))).isPresent();
    byte[] frame = encoder.encode(new Question("x".repeat(1_000_001)));
    assertRefused(frame, "question: expected at most 1000000 bytes, found 1000001");
  }

  @Test
  void rejectsUnknownMessage() {
    Envelope envelope = Envelope.newBuilder().setTerm(3).build();
    assertRefused(Frames.wrap(envelope.toByteArray()), "message: not one of protocol version 8");
  }

  @Test
  void rejectsHelloWhoseTermDiffersFromItsFrame() {
    byte[] frame = encoder.encode(new Hello(new RandomMessages(5).identity(1), 0, "t1=a:1", false));
    assertRefused(frame, "hello: expected term 3 as in its frame, found 1");
  }

  @Test
  void rejectsImpossibleNumbersInBatch() {
    assertBatchRefused(
        ChannelProto.Batch.newBuilder().setEntryCount(7).build(),
        "batch: number of entries: expected at most 0, found 7");
    assertBatchRefused(
        ChannelProto.Batch.newBuilder().setFirst(-1).build(),
        "batch: first position: expected at most \\d+, found 18446744073709551615");
    assertBatchRefused(
        ChannelProto.Batch.newBuilder().setHorizon(Long.MIN_VALUE).build(),
        "batch: horizon: expected at most \\d+, found 9223372036854775808");
    assertBatchRefused(
        ChannelProto.Batch.newBuilder().setFirst(5).setUnreleased(6).build(),
        "batch: unreleased entries: expected at most 5, found 6");
  }

  @Test
  void decodesNothingAfterFirstInvalidFrame() {
    byte[] damaged = encoder.encode(new Welcome());
    damaged[4] ^= 1;
    byte[] sound = new Frames.Encoder(TERM).encode(new Welcome());
    assertRefused(damaged, "frame: expected CRC32C .*");
    assertRefused(sound, "frame: expected CRC32C .*");
  }

  @Test
  void removesControlCharactersFromReason() throws MalformedDataException {
    byte[] frame = encoder.encode(new Refusal("other\u001b[2Jimage\n"));
    assertThat(decoder.decode(ByteBuffer.wrap(frame))).contains(new Refusal("other [2Jimage"));
  }

  private void assertBatchRefused(ChannelProto.Batch batch, String message) {
    Envelope envelope = Envelope.newBuilder().setTerm(3).setBatch(batch).build();
    byte[] frame = Frames.wrap(envelope.toByteArray());
    assertThatThrownBy(() -> new Frames.Decoder(TERM).decode(ByteBuffer.wrap(frame)))
        .isInstanceOf(MalformedDataException.class)
        .message()
        .matches(message);
  }

  private void assertRefused(byte[] bytes, String message) {
    assertThatThrownBy(() -> decoder.decode(ByteBuffer.wrap(bytes)))
        .isInstanceOf(MalformedDataException.class)
        .message()
        .matches(message);
  }

  /** What a new decoder makes of the bytes; empty if they are malformed or incomplete. */
  private static Optional<Message> messageIn(byte[] bytes) {
    try {
      return new Frames.Decoder(TERM).decode(ByteBuffer.wrap(bytes));
    } catch (MalformedDataException expected) {
      assertThat(expected.getMessage()).doesNotContain("\n");
      return Optional.empty();
    }
  }
}
