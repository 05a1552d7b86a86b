package vmft.tas.raft;

import java.io.IOException;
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
import vmft.tas.raft.Frame.Kind;

/** Answers the {@link Frame frames} that reach one server. Thread-safe. */
final class Requests implements Function<Frame, CompletionStage<Frame>>, AutoCloseable {
  /** Ratis blocks while it holds its lock, so the threads of the connections must not call it. */
  private final ExecutorService threads =
      Executors.newFixedThreadPool(2, Daemon.threads("test-and-set-request"));

  private final ClientId clientId = ClientId.randomId();

  /** Null until it has started. */
  private volatile RaftServer server;

  void serve(RaftServer started) {
    server = started;
  }

  /** Throws once this server is closed. */
  @Override
  public CompletionStage<Frame> apply(Frame request) {
    return CompletableFuture.supplyAsync(() -> answer(request), threads).thenCompose(it -> it);
  }

  private CompletionStage<Frame> answer(Frame request) {
    RaftGroupId group = group();
    UUID own = group == null ? Frame.NO_GROUP : group.getUuid();
    CompletionStage<byte[]> answer;
    try {
      if (group == null) {
        throw new IOException("it has not joined the other hosts yet");
      }
      if (request.code() != Kind.GROUP && !request.group().equals(own)) {
        throw new IOException("it belongs to another group");
      }
      answer = answer(server.getDivision(group), request.code(), request.body());
    } catch (IOException e) {
      answer = CompletableFuture.failedStage(e);
    }
    return answer.handle(
        (body, failure) ->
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

  private CompletionStage<byte[]> answer(Division own, byte kind, byte[] body) throws IOException {
    return switch (kind) {
      case Kind.GROUP -> CompletableFuture.completedStage(new byte[0]);
      case Kind.COMMAND -> execute(own, body);
      case Kind.STANDING -> submit(own, body, RaftClientRequest.staleReadRequestType(-1));
      default -> throw new IOException("it does not know requests of kind " + kind);
    };
  }

  private CompletionStage<byte[]> execute(Division own, byte[] request) throws IOException {
    if (!own.getInfo().isLeader()) {
      throw new IOException("it does not lead");
    }
    return submit(own, request, RaftClientRequest.writeRequestType());
  }

  private CompletionStage<byte[]> submit(Division own, byte[] content, RaftClientRequest.Type type)
      throws IOException {
    return server
        .submitClientRequestAsync(
            RaftClientRequest.newBuilder()
                .setClientId(clientId)
                .setGroupId(own.getMemberId().getGroupId())
                .setServerId(server.getId())
                .setCallId(CallId.getAndIncrement())
                .setMessage(Message.valueOf(ByteString.copyFrom(content)))
                .setType(type)
                .build())
        .thenApply(Requests::content);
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
  }
}
