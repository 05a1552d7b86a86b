package vmft.tas.raft;

import java.io.IOException;
import java.time.Duration;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServer.Division;

/**
 * Frees the {@link vmft.tas.Texts texts} of a cluster that no claim names. {@link #check} runs
 * periodically.
 *
 * <p>Each member takes a snapshot after such an entry, so that the old one does not keep the texts,
 * and after a {@link Command.Commit}, which a server of release 1.3 would skip.
 */
final class Sweeper {
  private static final int SWEEPS_PER_GRACE = 2;

  private final RaftServer server;
  private final Duration grace;
  private final ClientId clientId = ClientId.randomId();
  private long sweptAt = System.nanoTime();

  /**
   * @param grace see {@link TermTable#unusedTexts}
   */
  Sweeper(RaftServer server, Duration grace) {
    this.server = server;
    this.grace = grace;
  }

  void check() throws IOException {
    for (RaftGroupId group : server.getGroupIds()) {
      Division own = server.getDivision(group);
      TermStateMachine machine = (TermStateMachine) own.getStateMachine();
      if (own.getInfo().isLeaderReady()
          && System.nanoTime() - sweptAt >= grace.toNanos() / SWEEPS_PER_GRACE) {
        sweptAt = System.nanoTime();
        sweep(group, machine);
      }
      if (machine.needsSnapshot()) {
        long timeout = Membership.ANSWER_TIMEOUT.toMillis();
        var _ =
            server.snapshotManagement(
                SnapshotManagementRequest.newCreate(
                    clientId, server.getId(), group, CallId.getAndIncrement(), timeout, 1));
      }
    }
  }

  private void sweep(RaftGroupId group, TermStateMachine machine) throws IOException {
    boolean proceeds = hasUnusedTexts(machine);
    while (proceeds) {
      RaftClientRequest request =
          RaftClientRequest.newBuilder()
              .setClientId(clientId)
              .setGroupId(group)
              .setServerId(server.getId())
              .setCallId(CallId.getAndIncrement())
              .setMessage(new TermStateMachine.Sweep(grace))
              .setType(RaftClientRequest.writeRequestType())
              .build();
      proceeds = server.submitClientRequest(request).isSuccess() && hasUnusedTexts(machine);
    }
  }

  private boolean hasUnusedTexts(TermStateMachine machine) {
    return !machine.table().unusedTexts(grace).isEmpty();
  }
}
