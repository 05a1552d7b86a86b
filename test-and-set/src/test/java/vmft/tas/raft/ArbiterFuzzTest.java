package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static vmft.testing.Fuzzing.accepts;
import static vmft.testing.Fuzzing.check;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBufUtil;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;
import vmft.core.Checksum;
import vmft.core.Term;
import vmft.tas.Condition;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.Transaction;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.testing.FuzzTarget;
import vmft.testing.Fuzzing;
import vmft.testing.Seed;
import vmft.testing.Steps;

/** The arbiter's frames, commands, answers and files. No term may have two winners. */
final class ArbiterFuzzTest implements FuzzTarget {
  private final Path folder = Fuzzing.folder();

  @Test
  void survivesDamagedSequences() throws Exception {
    Fuzzing.briefly(this, 500);
  }

  @Override
  public List<String> aims() {
    return List.of(
        "vmft.tas.raft.Frame",
        "vmft.tas.raft.Mirror",
        "vmft.tas.raft.ClientConnection",
        "vmft.tas.raft.Command",
        "vmft.tas.raft.TermTable",
        "vmft.tas.raft.TornEntry");
  }

  @Override
  public List<byte[]> seeds() {
    Seed claims = new Seed();
    for (Command command :
        List.of(
            new Command.Set(new Term("m", 1), "a"),
            new Command.Set(new Term("m", 1), "b"),
            new Command.Probe(new Claim(new Term("m", 2), "b")),
            new Command.Set(new Term("m", 2), "b"),
            new Command.Commit(
                new Transaction(
                    List.of(new Claim(new Term("n", 1), "a"), new Claim(new Term("m", 3), "a")),
                    List.of(Condition.unchanged("m", 2)))))) {
      claims.pick(0).bytes(command.encodeRequest()).pick(1);
    }
    TermTable table = new TermTable(() -> 0);
    table.claim(new Term("m", 1), "a");
    byte[] claim = new Command.Set(new Term("m", 1), "a").encodeRequest();
    byte[] entry = withChecksum(new byte[] {3, 1, 2, 3, 0, 0, 0, 0});
    byte[] frame = new Frame(1, Frame.Kind.COMMAND, new UUID(1, 2), claim).encode();
    byte[] stream =
        ByteBuffer.allocate(4 + 2 * frame.length).putInt(Frame.HELLO).put(frame).put(frame).array();
    return List.of(
        claims.build(),
        new Seed().pick(6).bytes(stream).number(9).build(),
        new Seed().pick(8).bytes(table.changes(Mirror.empty("", "~").next())).build(),
        new Seed().pick(9).bytes(Mirror.empty("", "~").next().encode()).build(),
        new Seed().pick(9).bytes(new RollCall.Call(1, 2, List.of("m")).encode()).build(),
        new Seed().pick(7).bytes(frame).build(),
        new Seed()
            .pick(5)
            .bytes(
                Standing.question(
                    Optional.of(
                        new Standing.Caller(
                            new UUID(1, 2), new ArbiterGroup.Member("a", "a", 7300)))))
            .build(),
        new Seed().pick(2, 1).bytes(table.encode()).build(),
        new Seed()
            .pick(4)
            .bytes(
                ByteBuffer.allocate(19)
                    .put("RaftLog1".getBytes(UTF_8))
                    .put(entry)
                    .put(new byte[] {(byte) 0x80, 8, 1})
                    .array())
            .number(2000)
            .build());
  }

  @Override
  public void run(Steps steps) throws Exception {
    TermTable table = new TermTable(() -> 0);
    Map<Term, String> winners = new HashMap<>();
    while (steps.next()) {
      switch (steps.pick(10)) {
        case 0 -> request(table, winners, steps.bytes());
        case 1 -> {
          TermTable loaded = TermTable.decode(ByteBuffer.wrap(table.encode()));
          check(loaded.wonClaims().equals(table.wonClaims()), "snapshot has other winners");
          table = loaded;
        }
        case 2 -> {
          byte[] file = steps.flag() ? withChecksum(steps.bytes()) : steps.bytes();
          accepts(
              MalformedCommandException.class,
              () -> TermTable.decode(ByteBuffer.wrap(file)).encode());
        }

        case 5 -> {
          byte[] bytes = steps.bytes();
          accepts(MalformedCommandException.class, () -> Standing.decode(ByteBuffer.wrap(bytes)));
          accepts(
              MalformedCommandException.class,
              () -> Standing.decodeQuestion(ByteBuffer.wrap(bytes)));
        }
        case 6 -> serve(steps.bytes(), steps.upTo(4096));
        case 7 ->
            accepts(
                IOException.class,
                () -> Frame.read(new DataInputStream(new ByteArrayInputStream(steps.bytes()))));
        case 8 ->
            accepts(
                MalformedCommandException.class,
                () -> Mirror.empty("", "~").after(ByteBuffer.wrap(steps.bytes())).winners());
        case 9 -> ask(table, steps.bytes());
        default -> cutTornEntry(steps.bytes(), steps.upTo(4096));
      }
    }
  }

  /** A server that echoes each frame must return a beginning of the stream, however that is cut. */
  private static void serve(byte[] stream, int cut) {
    EmbeddedChannel server =
        new EmbeddedChannel(new ClientConnection(CompletableFuture::completedStage, () -> {}));
    int first = Math.min(cut, stream.length);
    server.writeInbound(
        Unpooled.copiedBuffer(stream, 0, first),
        Unpooled.copiedBuffer(stream, first, stream.length - first));
    ByteBuf echo = Unpooled.buffer();
    for (ByteBuf part = server.readOutbound(); part != null; part = server.readOutbound()) {
      echo.writeBytes(part);
    }
    check(
        Arrays.equals(ByteBufUtil.getBytes(echo), Arrays.copyOf(stream, echo.readableBytes())),
        "frames change on their way");
    server.finishAndReleaseAll();
  }

  private static void ask(TermTable table, byte[] bytes) throws Exception {
    accepts(
        MalformedCommandException.class,
        () -> table.changes(Mirror.Question.decode(ByteBuffer.wrap(bytes))));
    accepts(
        MalformedCommandException.class,
        () -> RollCall.Call.decode(ByteBuffer.wrap(bytes)).repeated().forEach(table::touch));
  }

  private static void request(TermTable table, Map<Term, String> winners, byte[] request)
      throws Exception {
    Command command;
    try {
      command = Command.decodeRequest(request);
    } catch (MalformedCommandException | SecurityException e) {
      return;
    }
    check(Command.decode(command.encode()).equals(command), "command changes in the log");
    if (command.asTransaction().isPresent()) {
      Transaction entry = command.asTransaction().get();
      List<Claim> won = new ArrayList<>();
      if (table.apply(entry, won::add) == Verdict.WON) {
        won.add(entry.first());
      }
      for (Claim claim : won) {
        winners.putIfAbsent(claim.term(), claim.claimant());
        check(winners.get(claim.term()).equals(claim.claimant()), "two winners of %s", claim);
      }
    }
  }

  private void cutTornEntry(byte[] written, int zeros) throws IOException {
    Path log =
        Files.write(
            folder.resolve("log_inprogress_0"), Arrays.copyOf(written, written.length + zeros));
    TornEntry.cut(folder);
    check(Files.size(log) >= Math.min(8, written.length), "log has lost its header");
  }

  /** Replaces the last four bytes. */
  private static byte[] withChecksum(byte[] bytes) {
    int content = bytes.length - Integer.BYTES;
    if (content >= 0) {
      ByteBuffer.wrap(bytes).putInt(content, Checksum.of(ByteBuffer.wrap(bytes, 0, content)));
    }
    return bytes;
  }

  @Override
  public void close() throws IOException {
    Fuzzing.delete(folder);
  }
}
