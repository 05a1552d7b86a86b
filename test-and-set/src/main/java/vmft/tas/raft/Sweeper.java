package vmft.tas.raft;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServer.Division;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tls.TlsSettings;

/**
 * Frees the {@link vmft.tas.Texts texts} of a cluster that no claim names. {@link #check} runs
 * periodically.
 *
 * <p>Servers of the fourth preview and earlier skip {@link Command.Free}, and would have less room
 * than the others. So the leader frees nothing until every member has said that it is newer.
 *
 * <p>Each member takes a snapshot after such an entry, and after a {@link Command.Commit}. An
 * earlier release would continue from that snapshot.
 */
final class Sweeper {
  private static final int SWEEPS_PER_GRACE = 2;

  private final RaftServer server;
  private final ArbiterGroup cluster;
  private final TlsSettings tls;
  private final Duration grace;
  private final ClientId clientId = ClientId.randomId();
  private long sweptAt = System.nanoTime();

  /**
   * @param grace see {@link TermTable#unusedTexts}
   */
  Sweeper(RaftServer server, ArbiterGroup cluster, TlsSettings tls, Duration grace) {
    this.server = server;
    this.cluster = cluster;
    this.tls = tls;
    this.grace = grace;
  }

  /** Blocks for some seconds if a member does not answer. */
  void check() throws IOException {
    for (RaftGroupId group : server.getGroupIds()) {
      Division own = server.getDivision(group);
      TermStateMachine machine = (TermStateMachine) own.getStateMachine();
      if (own.getInfo().isLeaderReady()
          && System.nanoTime() - sweptAt >= grace.toNanos() / SWEEPS_PER_GRACE) {
        sweptAt = System.nanoTime();
        sweep(own, group, machine);
      }
      if (machine.needsSnapshot()) {
        long timeout = Membership.ANSWER_TIMEOUT.toMillis();
        var unused =
            server.snapshotManagement(
                SnapshotManagementRequest.newCreate(
                    clientId, server.getId(), group, CallId.getAndIncrement(), timeout, 1));
      }
    }
  }

  private void sweep(Division own, RaftGroupId group, TermStateMachine machine) throws IOException {
    long members = own.getRaftConf().getLogEntryIndex();
    boolean proceeds = hasUnusedTexts(machine) && allCanFree(own, group);
    while (proceeds && own.getRaftConf().getLogEntryIndex() == members) {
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

  private boolean allCanFree(Division own, RaftGroupId group) throws IOException {
    ArbiterGroup members = RaftSettings.cluster(own.getRaftConf().getAllPeers(), cluster);
    try (GroupClient client = new GroupClient(members, tls, Membership.ANSWER_TIMEOUT)) {
      for (Member member : members.members()) {
        if (client.standing(member, group, Optional.empty()).isEmpty()) {
          return false;
        }
      }
      return true;
    }
  }
}
