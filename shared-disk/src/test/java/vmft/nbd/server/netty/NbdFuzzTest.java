package vmft.nbd.server.netty;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static vmft.testing.Fuzzing.accepts;
import static vmft.testing.Fuzzing.check;

import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import vmft.core.Term;
import vmft.nbd.ExportName;
import vmft.nbd.Holder;
import vmft.nbd.NbdException;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientHandshake;
import vmft.nbd.client.ClientRequest;
import vmft.nbd.client.ReplyDecoder;
import vmft.nbd.client.RequestSplitter;
import vmft.nbd.client.netty.TestServer;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.server.MemoryStore;
import vmft.nbd.server.RequestRunner;
import vmft.nbd.server.ServerHandshake;
import vmft.nbd.server.ServerHandshake.Step;
import vmft.nbd.server.Session;
import vmft.nbd.store.OwnerFile;
import vmft.nbd.wire.ChunkPayload;
import vmft.nbd.wire.Greeting;
import vmft.nbd.wire.Info;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.Option;
import vmft.nbd.wire.OptionReply;
import vmft.nbd.wire.ReplyHeader;
import vmft.nbd.wire.Request;
import vmft.nbd.wire.TransmissionFlags;
import vmft.testing.FuzzTarget;
import vmft.testing.Fuzzing;
import vmft.testing.Seed;
import vmft.testing.Steps;

/** Requests to a real server, the handshakes of server and client, replies, and fences. */
final class NbdFuzzTest implements FuzzTarget {
  private static final List<String> CONTEXTS = List.of("base:allocation");
  private static final ExportName OWNED =
      ExportName.of("disk", Optional.of(new Holder(new Term("m", 1), true)));

  private final Path folder = Fuzzing.folder();
  private final TestServer server = TestServer.of(folder.resolve("image"), ModelledDisk.BYTES);

  NbdFuzzTest() throws IOException {}

  @Test
  void survivesDamagedSequences() throws Exception {
    Fuzzing.briefly(this, 200);
  }

  @Test
  void unusualRequestsMatchTheModel() throws IOException {
    try (FuzzTarget closed = this) {
      for (int seed = 0; seed < 10; seed++) {
        ModelledDisk.exercise(server.address(), Steps.random(seed, 2000));
      }
    }
  }

  /** The requests have FUA, so another thread executes them. */
  @Test
  void emptyReadsAndWritesAreAnswered() throws IOException {
    try (FuzzTarget closed = this;
        RawClient client = RawClient.open(server.address(), "disk")) {
      for (int type : new int[] {Request.READ, Request.WRITE}) {
        client.send(new Request(Request.FLAG_FUA, type, 1, 0, 0));
        assertThat(client.reply().error()).isEqualTo(NbdError.OK);
      }
    }
  }

  @Override
  public List<String> aims() {
    return List.of(
        "vmft.nbd.wire.",
        "vmft.nbd.server.",
        "vmft.nbd.client.ClientHandshake",
        "vmft.nbd.client.ReplyDecoder",
        "vmft.nbd.store.OwnerFile",
        "vmft.nbd.store.FrozenViews",
        "vmft.nbd.ExportName",
        "vmft.nbd.Holder");
  }

  @Override
  public long maxAllocatedBytes() {
    return 512 << 20; // each step may write the whole disk
  }

  @Override
  public List<byte[]> seeds() {
    byte[] requests = new byte[100];
    new Random(1).nextBytes(requests);
    Seed clients = new Seed().pick(1, 0).text("vmft fence 2\nmachine m\nepoch 1\nchange 1\n");
    for (String name : List.of(OWNED.text(), "disk;frozen", "disk;machine=m;epoch=2", "disk")) {
      clients
          .pick(0)
          .bytes(
              Greeting.encodeClient(Greeting.FIXED_NEWSTYLE),
              new Option.Plain(Option.LIST).encode(),
              new Option.Plain(Option.STRUCTURED_REPLY).encode(),
              new Option.MetaContexts(true, name, CONTEXTS).encode(),
              new Option.Open(true, name, List.of(1, 2, 3)).encode());
    }
    clients.pick(1, 2).bytes(encode(new Request(Request.WRITE, 1, 0, 512)));
    clients.pick(1, 1).bytes(encode(new Request(Request.READ, 1, 0, 512)));
    Info.Export export =
        new Info.Export(1 << 20, new TransmissionFlags(TransmissionFlags.HAS_FLAGS));
    Seed replies =
        new Seed()
            .pick(2)
            .bytes(
                Greeting.encodeServer(Greeting.FIXED_NEWSTYLE | Greeting.NO_ZEROES),
                new OptionReply.Ack(Option.STRUCTURED_REPLY).encode(),
                new OptionReply.MetaContext(Option.LIST_META_CONTEXT, 0, ExportName.FENCE_CONTEXT)
                    .encode(),
                new OptionReply.Ack(Option.LIST_META_CONTEXT).encode(),
                new OptionReply.MetaContext(Option.SET_META_CONTEXT, 1, CONTEXTS.get(0)).encode(),
                new OptionReply.Ack(Option.SET_META_CONTEXT).encode(),
                new OptionReply.Information(Option.GO, export).encode(),
                new OptionReply.Information(Option.GO, new Info.BlockSize(1, 4096, 1 << 20))
                    .encode(),
                new OptionReply.Ack(Option.GO).encode());
    replies.bytes(chunk(0, 0, ReplyHeader.Chunk.OFFSET_DATA, ByteBuffer.allocate(8 + 4)));
    List<ChunkPayload> last =
        List.of(
            new ChunkPayload.Hole(4, 4),
            new ChunkPayload.Failure(5, "no"),
            new ChunkPayload.BlockStatus(1, List.of(new ChunkPayload.Extent(8, 3))));
    for (int cookie = 0; cookie < last.size(); cookie++) {
      replies.bytes(
          chunk(
              ReplyHeader.Chunk.DONE, cookie, last.get(cookie).type(), last.get(cookie).encode()));
    }
    return List.of(new Seed().pick(0).bytes(requests).build(), clients.build(), replies.build());
  }

  private static byte[] encode(Request request) {
    ByteBuffer bytes = ByteBuffer.allocate(Request.BYTES);
    request.encode(bytes);
    return bytes.array();
  }

  private static byte[] chunk(int flags, long cookie, int type, ByteBuffer payload) {
    ByteBuffer bytes = ByteBuffer.allocate(ReplyHeader.Chunk.BYTES + payload.remaining());
    new ReplyHeader.Chunk(flags, type, cookie, payload.remaining()).encode(bytes);
    return bytes.put(payload).array();
  }

  @Override
  public void run(Steps steps) throws Exception {
    switch (steps.pick(3)) {
      case 0 -> ModelledDisk.exercise(server.address(), steps);
      case 1 -> accepts(IOException.class, () -> serveClients(steps));
      default -> accepts(IOException.class, () -> followServer(steps));
    }
  }

  /** Clients take an export from each other, and go on sending requests. */
  private void serveClients(Steps steps) throws Exception {
    boolean tls = steps.flag();
    OwnerFile fence = new OwnerFile(Files.write(folder.resolve("fence"), fenceFile(steps.bytes())));
    Export export = new Export("disk", new MemoryStore(1 << 16, false), fence, event -> {});
    List<Session> sessions = new ArrayList<>();
    List<RequestRunner> runners = new ArrayList<>();
    try (Exports exports = new Exports(List.of(export))) {
      while (steps.next()) {
        if (!steps.flag() || sessions.isEmpty()) {
          ServerHandshake handshake = new ServerHandshake(exports, tls);
          Optional<Step.Open> open = negotiate(handshake, ByteBuffer.wrap(steps.bytes()));
          try {
            if (open.isPresent()) {
              Session session = handshake.open(open.get(), "client", () -> {});
              sessions.add(session);
              handshake.opened(open.get(), session);
              runners.add(new RequestRunner(session, handshake.agreement(open.get())));
            }
          } catch (NbdException e) {
            handshake.refused(open.get(), e);
          }
        } else {
          int client = steps.pick(256) % sessions.size();
          execute(sessions.get(client), runners.get(client), steps.bytes());
        }
      }
    } finally {
      sessions.forEach(Session::close);
    }
  }

  private static byte[] fenceFile(byte[] text) {
    CRC32 crc = new CRC32();
    crc.update(text);
    byte[] checksum = "checksum %08x\n".formatted(crc.getValue()).getBytes(UTF_8);
    return ByteBuffer.allocate(Math.max(8192, text.length + checksum.length))
        .put(text)
        .put(checksum)
        .array();
  }

  private static Optional<Step.Open> negotiate(ServerHandshake handshake, ByteBuffer in)
      throws ProtocolException {
    while (in.hasRemaining()) {
      int before = in.position();
      Step step = handshake.next(in).orElse(null);
      if (step instanceof Step.Open open) {
        return Optional.of(open);
      }
      if (step instanceof Step.Close || in.position() == before) {
        break;
      }
    }
    return Optional.empty();
  }

  private static void execute(Session session, RequestRunner runner, byte[] bytes)
      throws ProtocolException {
    Request request = Request.decode(ByteBuffer.wrap(Arrays.copyOf(bytes, Request.BYTES)));
    if (runner.check(request).isEmpty()) {
      session.arrive();
      runner.run(request, ByteBuffer.allocate(request.carriesData() ? (int) request.length() : 0));
    }
  }

  /** The client reads a server's handshake, and its replies to three requests. */
  private static void followServer(Steps steps) throws IOException {
    ClientHandshake.Line line =
        new ClientHandshake.Line() {
          @Override
          public void send(ByteBuffer bytes) {}

          @Override
          public void startTls() {}
        };
    ClientHandshake handshake =
        new ClientHandshake(NbdUri.parse("nbd://host/disk"), OWNED, CONTEXTS, line);
    handshake.take(ByteBuffer.wrap(steps.bytes()));
    ClientHandshake.Agreement agreement =
        handshake.agreement().orElseThrow(() -> handshake.onHungUp("hung up"));
    RequestSplitter splitter = new RequestSplitter(agreement.info(), 1 << 20);
    Map<Long, ClientRequest> inFlight = new HashMap<>();
    inFlight.put(0L, splitter.read(0, 8, (status, data) -> {}).get(0));
    inFlight.put(1L, splitter.write(0, new byte[8], status -> {}).get(0));
    inFlight.put(2L, splitter.extents(0, 8, (status, extents) -> {}).get(0));
    ReplyDecoder decoder =
        new ReplyDecoder(
            agreement,
            cookie -> Optional.ofNullable(inFlight.get(cookie)),
            (cookie, error, data, extents) -> {
              ClientRequest request = inFlight.remove(cookie);
              check(request != null, "reply without a request: cookie=%d", cookie);
              check(
                  cookie != 0 || error != NbdError.OK || data.length == request.length(),
                  "read has bytes=%d",
                  data.length);
            });
    ByteBuffer received = ByteBuffer.allocate(0);
    while (steps.next()) {
      byte[] more = steps.bytes();
      received =
          ByteBuffer.allocate(received.remaining() + more.length).put(received).put(more).flip();
      decoder.take(received);
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    Fuzzing.delete(folder);
  }
}
