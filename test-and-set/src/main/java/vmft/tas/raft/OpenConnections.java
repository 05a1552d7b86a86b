package vmft.tas.raft;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.ProtoUtils;

/**
 * Keeps connections open between the replicas that follow a leader. When it dies they need votes
 * within a fraction of a second, and a new encrypted connection can take longer. The leader itself
 * writes to everyone all the time. {@link #check} runs periodically.
 */
final class OpenConnections {
  /**
   * The number of unanswered questions in a row after which the other end has probably vanished.
   */
  private static final int MAX_TIMEOUTS = 5;

  /** The pause after an answer. It is about as long as a replica takes to restart. */
  private static final long REST_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long QUIET_REST_NANOS = TimeUnit.SECONDS.toNanos(7);

  private final RaftServer server;
  private final Map<RaftPeerId, Long> answeredAt = new ConcurrentHashMap<>();
  private final Map<RaftPeerId, Integer> timeouts = new ConcurrentHashMap<>();

  OpenConnections(RaftServer server) {
    this.server = server;
  }

  void check(boolean quiet) throws IOException {
    for (RaftGroupId group : server.getGroupIds()) {
      RaftServer.Division own = server.getDivision(group);
      if (own.getInfo().isLeader()) {
        continue;
      }
      for (RaftPeer other : own.getRaftConf().getAllPeers()) {
        RaftPeerId id = other.getId();
        Long answered = answeredAt.get(id);
        boolean due =
            answered == null
                || System.nanoTime() - answered >= (quiet ? QUIET_REST_NANOS : REST_NANOS);
        if (due && !id.equals(server.getId()) && !id.equals(own.getInfo().getLeaderId())) {
          ask(id, group);
        }
      }
    }
  }

  /** Asks for something that only a leader knows; any answer will do. */
  private void ask(RaftPeerId other, RaftGroupId group) throws IOException {
    ReadIndexRequestProto question =
        ReadIndexRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRequestorId(server.getId().toByteString())
                    .setReplyId(other.toByteString())
                    .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group)))
            .build();
    var _ =
        server
            .getServerRpc()
            .async()
            .readIndexAsync(question)
            .whenComplete((answer, failure) -> reconnectAfter(failure, other));
  }

  /**
   * Opens a connection again after a failure. gRPC itself would wait up to two minutes, and a
   * returning replica could not vote for that long. A connection that is slow to open is left
   * alone.
   */
  private void reconnectAfter(Throwable failure, RaftPeerId other) {
    Status.Code code = failure == null ? Status.Code.OK : Status.fromThrowable(failure).getCode();
    if (code == Status.Code.OK) {
      answeredAt.put(other, System.nanoTime());
    }
    boolean slow = code == Status.Code.DEADLINE_EXCEEDED;
    int inARow = slow ? timeouts.merge(other, 1, Integer::sum) : 0;
    if (code == Status.Code.UNAVAILABLE || inARow >= MAX_TIMEOUTS) {
      server.getServerRpc().handleException(other, new IOException(failure), true);
    }
    if (!slow || inARow >= MAX_TIMEOUTS) {
      timeouts.remove(other);
    }
  }
}
