package vmft.tas.raft;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import vmft.core.Daemon;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.tas.raft.Command.Reply;
import vmft.tas.raft.Frame.Kind;
import vmft.tls.TlsSettings;

/**
 * Answers the {@link Frame frames} that reach one server. In a cluster, a {@link RollCall} replaces
 * the log entry of a request that changes no claim. A fixed group logs everything, because no
 * {@link HostArbiter} watches its disks. Thread-safe.
 */
final class Requests implements AutoCloseable {
  static final Function<byte[], CompletionStage<byte[]>> NO_EXAMINER =
      question -> CompletableFuture.failedStage(new IOException("it is still starting"));

  private static final byte[] NOTHING = {};

  /** Ratis blocks while it holds its lock, so the threads of the connections must not call it. */
  private final ExecutorService threads =
      Executors.newFixedThreadPool(2, Daemon.threads("test-and-set-request"));

  private final ClientId clientId = ClientId.randomId();
  private final byte[] probe = Command.Probe.create().encodeRequest();

  private final Callbacks callbacks;
  private final Optional<RatisInternals.Elections> elections;

  /** The roll call, or null in a fixed group. */
  private final RollCall rollCall;

  private final QuietFollower follower;

  /** The Raft server, or null until it has started. */
  private volatile RaftServer server;

  private volatile Function<byte[], CompletionStage<byte[]>> examiner = NO_EXAMINER;

  Requests(
      ArbiterGroup group,
      TlsSettings tls,
      Callbacks callbacks,
      Optional<RatisInternals.Elections> elections) {
    this.elections = elections;
    this.callbacks = callbacks;
    follower = new QuietFollower(group, tls, elections);
    rollCall = group.cluster().isPresent() ? new RollCall(group, tls, this::quietLeader) : null;
  }

  void examineWith(Function<byte[], CompletionStage<byte[]>> answers) {
    examiner = answers;
  }

  void serve(RaftServer started) {
    server = started;
  }

  /**
   * Ends a quiet time without roll calls, and returns whether this server is quiet. Runs
   * periodically in a cluster.
   */
  boolean checkQuiet() throws IOException {
    RaftGroupId group = group();
    if (group == null) {
      return false;
    }
    Division own = server.getDivision(group);
    follower.check(own);
    Optional<QuietLeader> leader = quietLeader(own);
    if (leader.isPresent()) {
      leader.get().check();
    }
    return follower.isQuiet(own) || leader.filter(QuietLeader::isQuiet).isPresent();
  }

  /**
   * Returns the quiet leader for this server's division, or empty if the server runs ordinary Raft.
   */
  private Optional<QuietLeader> quietLeader(Division own) {
    Runnable writeEntry =
        () -> {
          var _ = log(own, probe);
        };
    return elections.map(it -> QuietLeader.of(own, it, writeEntry));
  }

  /** Throws once this server is closed. */
  CompletionStage<Frame> apply(Frame request, InetAddress source) {
    return CompletableFuture.supplyAsync(() -> answer(request, source), threads)
        .thenCompose(it -> it);
  }

  private CompletionStage<Frame> answer(Frame request, InetAddress source) {
    RaftGroupId group = group();
    UUID own = group == null ? Frame.NO_GROUP : group.getUuid();
    CompletionStage<byte[]> answer;
    try {
      if (rollCall != null
          && (request.code() == Kind.CALL_BACK || request.code() == Kind.IDENTIFY)) {
        answer = callbacks.answer(request, source);
      } else if (rollCall != null && request.code() == Kind.EXAMINE) {
        answer = examiner.apply(request.body());
      } else if (group == null) {
        throw new IOException("it has not joined the other hosts yet");
      } else if (request.code() != Kind.GROUP && !request.group().equals(own)) {
        throw new IOException("it belongs to another group");
      } else {
        answer = answer(server.getDivision(group), request.code(), request.body());
      }
    } catch (IOException | MalformedCommandException | SecurityException e) {
      answer = CompletableFuture.failedStage(e);
    }
    return answer.handle((body, failure) ->
        failure == null
            ? request.answer(own, body)
            : request.decline(own, RaftSettings.describe(failure)));
  }

  /** A server has one at most; null if it has none. */
  private RaftGroupId group() {
    if (server != null) {
      for (RaftGroupId group : server.getGroupIds()) {
        return group;
      }
    }
    return null;
  }

  private CompletionStage<byte[]> answer(Division own, byte kind, byte[] body)
      throws IOException, MalformedCommandException {
    return switch (kind) {
      case Kind.GROUP -> done(NOTHING);
      case Kind.COMMAND -> execute(own, body);
      case Kind.STANDING -> submit(own, body, RaftClientRequest.staleReadRequestType(-1));
      case Kind.CHANGES -> changes(own, Mirror.Question.decode(ByteBuffer.wrap(body)));
      case Kind.ROLL_CALL -> follow(own, RollCall.Call.decode(ByteBuffer.wrap(body)));
      case Kind.LEADS -> {
        requireLead(own);
        yield done(NOTHING);
      }
      case Kind.WATCH -> watch(own, ByteBuffer.wrap(body));
      default -> throw new IOException("it does not know requests of kind " + kind);
    };
  }

  private CompletionStage<byte[]> execute(Division own, byte[] request)
      throws IOException, MalformedCommandException {
    requireLead(own);
    Command command = Command.decodeRequest(request);
    if (command instanceof Command.Probe) {
      return confirm(own, Optional.empty())
          .thenCompose(leads -> leads ? done(Reply.ALIVE.bytes()) : log(own, request));
    }
    if (command instanceof Command.Set set && table(own).hasWon(set.claim())) {
      String machine = set.claim().term().machine().name();
      table(own).touch(machine);
      // A claim that has won before the roll call, and still has after it, has won all along.
      return confirm(own, Optional.of(machine))
          .thenCompose(leads ->
              leads && table(own).hasWon(set.claim())
                  ? done(Reply.WON.bytes())
                  : log(own, request));
    }
    return submit(own, request, RaftClientRequest.writeRequestType());
  }

  private CompletionStage<byte[]> changes(Division own, Mirror.Question question)
      throws IOException {
    requireLead(own);
    return confirm(own, Optional.empty())
        .thenCompose(leads -> leads ? done(NOTHING) : log(own, probe))
        .thenApply(current -> table(own).changes(question));
  }

  private CompletionStage<byte[]> watch(Division own, ByteBuffer in)
      throws IOException, MalformedCommandException {
    requireLead(own);
    int millis = in.remaining() < Short.BYTES ? 0 : Short.toUnsignedInt(in.getShort());
    return ((TermStateMachine) own.getStateMachine())
        .awaitChange(Mirror.Question.decode(in), millis)
        .thenApply(changed -> new byte[] {(byte) (changed ? 1 : 0)});
  }

  private CompletionStage<byte[]> follow(Division own, RollCall.Call call) throws IOException {
    if (rollCall == null || !call.isConfirmedBy(own)) {
      throw new IOException("it does not follow that leader");
    }
    call.repeated().forEach(table(own)::touch);
    return done(follower.onRollCall(own) ? new byte[] {RollCall.QUIET} : NOTHING);
  }

  private void requireLead(Division own) throws IOException {
    if (!own.getInfo().isLeader()) {
      follower.onMisdirectedRequest(own);
      throw new IOException("it does not lead");
    }
  }

  private CompletionStage<Boolean> confirm(Division own, Optional<String> repeated) {
    return rollCall == null
        ? CompletableFuture.completedStage(false)
        : rollCall.confirm(own, repeated);
  }

  private static TermTable table(Division own) {
    return ((TermStateMachine) own.getStateMachine()).table();
  }

  private static CompletionStage<byte[]> done(byte[] answer) {
    return CompletableFuture.completedStage(answer);
  }

  /** Submits a request to the log on another thread, for callers that must not block. */
  private CompletionStage<byte[]> log(Division own, byte[] request) {
    return CompletableFuture.supplyAsync(
            () -> submit(own, request, RaftClientRequest.writeRequestType()), threads)
        .thenCompose(it -> it);
  }

  private CompletionStage<byte[]> submit(
      Division own, byte[] content, RaftClientRequest.Type type) {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setGroupId(own.getMemberId().getGroupId())
            .setServerId(server.getId())
            .setCallId(CallId.getAndIncrement())
            .setMessage(Message.valueOf(ByteString.copyFrom(content)))
            .setType(type)
            .build();
    try {
      return server.submitClientRequestAsync(request).thenApply(Requests::content);
    } catch (IOException e) {
      return CompletableFuture.failedStage(e);
    }
  }

  private static byte[] content(RaftClientReply reply) {
    if (reply.getException() != null) {
      throw new CompletionException(reply.getException());
    }
    return reply.getMessage().getContent().toByteArray();
  }

  /** Requests that Ratis has already continue. */
  @Override
  public void close() {
    threads.shutdown();
    callbacks.close();
    follower.close();
    if (rollCall != null) {
      rollCall.close();
    }
  }
}
