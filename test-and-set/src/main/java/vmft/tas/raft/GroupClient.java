package vmft.tas.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.client.RaftClientRpc;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.GroupInfoRequest;
import org.apache.ratis.protocol.GroupListReply;
import org.apache.ratis.protocol.GroupListRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SetConfigurationRequest.Mode;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.util.function.CheckedSupplier;
import vmft.core.Daemon;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tls.TlsSettings;

/**
 * Connections of Ratis to the replicas of a group. Each method talks to one replica: other replicas
 * ask about its Raft group, or change the members.
 */
final class GroupClient implements AutoCloseable {

  private final ArbiterGroup group;
  private final ClientId clientId = ClientId.randomId();
  private final RaftClientRpc rpc;

  private final Map<RaftPeerId, Connection> connections = new ConcurrentHashMap<>();
  private final Duration timeout;

  /**
   * What a replica knows.
   *
   * @param group null if it has none yet
   * @param peers the members; empty if it has not heard of any yet
   * @param changing whether it is replacing others by these
   * @param committed the index of the last log entry that it knows to be committed
   */
  record View(
      RaftPeerId replica,
      RaftGroupId group,
      Collection<RaftPeer> peers,
      boolean changing,
      boolean leads,
      long committed) {
    boolean hasGroup() {
      return !peers.isEmpty();
    }

    Optional<RaftPeer> peer(RaftPeerId id) {
      return peers.stream().filter(peer -> peer.getId().equals(id)).findFirst();
    }
  }

  /**
   * @param timeout limits how long each call blocks
   */
  GroupClient(ArbiterGroup group, TlsSettings tls, Duration timeout) {
    this.group = group;
    this.timeout = timeout;
    rpc =
        new GrpcFactory(RaftSettings.encryption(group, tls))
            .newRaftClientRpc(clientId, RaftSettings.forClient(timeout));
    rpc.addRaftPeers(RaftSettings.peers(group));
  }

  ArbiterGroup group() {
    return group;
  }

  /**
   * Asks a replica of a cluster about its Raft group.
   *
   * @throws IOException if it does not answer, or is not in that group
   */
  Standing standing(Member member, RaftGroupId raftGroup, Optional<Standing.Caller> caller)
      throws IOException {
    byte[] question = Standing.question(caller);
    ByteBuffer answer = send(member, raftGroup, question);
    try {
      return Standing.decode(answer);
    } catch (Command.MalformedCommandException e) {
      throw new RaftException(e.getMessage(), e);
    }
  }

  private ByteBuffer send(Member member, RaftGroupId raftGroup, byte[] content) throws IOException {
    RaftPeerId replica = RaftPeerId.valueOf(member.id());
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setGroupId(raftGroup)
            .setLeaderId(replica)
            .setCallId(CallId.getAndIncrement())
            .setMessage(Message.valueOf(ByteString.copyFrom(content)))
            .setType(RaftClientRequest.staleReadRequestType(-1))
            .build();
    Message answer = call(replica, () -> succeeded(rpc.sendRequest(request))).getMessage();
    return (answer == null ? Message.EMPTY : answer).getContent().asReadOnlyByteBuffer();
  }

  /** Replaces the connection if the call shows that it is broken. */
  private <T> T call(RaftPeerId replica, CheckedSupplier<T, IOException> call) throws IOException {
    Connection connection = connections.computeIfAbsent(replica, it -> new Connection(timeout));
    long began = System.nanoTime();
    try {
      T answer = call.get();
      connection.onAnswer();
      return answer;
    } catch (RaftException e) {
      connection.onAnswer();
      throw e;
    } catch (IOException e) {
      if (isTimeout(e) ? connection.onTimeout(began, System.nanoTime()) : connection.onBreak()) {
        rpc.handleException(replica, e, true);
        connections.remove(replica);
      }
      throw e;
    }
  }

  private static RaftClientReply succeeded(RaftClientReply reply) throws RaftException {
    if (reply.getException() != null) {
      throw reply.getException();
    }
    return reply;
  }

  private static boolean isTimeout(IOException e) {
    return Status.fromThrowable(e).getCode() == Status.Code.DEADLINE_EXCEEDED
        || RaftSettings.rootCause(e) instanceof TimeoutException;
  }

  /**
   * Finds the Raft group of a replica, which has one at most.
   *
   * @return null if it has none yet
   */
  private RaftGroupId askForGroup(RaftPeerId replica) throws IOException {
    GroupListRequest question =
        new GroupListRequest(clientId, replica, RaftGroupId.randomId(), CallId.getAndIncrement());
    try {
      List<RaftGroupId> groups = ((GroupListReply) rpc.sendRequest(question)).getGroupIds();
      return groups.isEmpty() ? null : groups.get(0);
    } catch (StatusRuntimeException e) {
      throw new IOException(e);
    }
  }

  /** Asks all replicas at once. Returns the answers by their ids. */
  Map<String, View> askAll() {
    Map<String, CompletableFuture<Optional<View>>> answers = new LinkedHashMap<>();
    for (Member member : group.members()) {
      answers.put(
          member.id(),
          CompletableFuture.supplyAsync(
              () -> ask(member), task -> Daemon.start("test-and-set-question", task)));
    }
    Map<String, View> views = new LinkedHashMap<>();
    answers.forEach((id, answer) -> answer.join().ifPresent(view -> views.put(id, view)));
    return views;
  }

  /** Returns empty if the replica does not answer. Blocks for some seconds at most. */
  Optional<View> ask(Member member) {
    RaftPeerId replica = RaftPeerId.valueOf(member.id());
    try {
      RaftGroupId raftGroup = askForGroup(replica);
      if (raftGroup == null) {
        return Optional.of(new View(replica, null, List.of(), false, false, -1));
      }
      GroupInfoReply info =
          (GroupInfoReply)
              rpc.sendRequest(
                  new GroupInfoRequest(clientId, replica, raftGroup, CallId.getAndIncrement()));
      return Optional.of(
          new View(
              replica,
              raftGroup,
              info.getGroup().getPeers(),
              info.getConf().filter(conf -> conf.getOldPeersCount() > 0).isPresent(),
              info.getRoleInfoProto().getRole() == RaftPeerRole.LEADER,
              info.getLogInfoProto().getCommitted().getIndex()));
    } catch (IOException | RuntimeException e) {
      return Optional.empty();
    }
  }

  /**
   * Replaces the members, unless they have changed in the meantime.
   *
   * @throws IOException if the leader refuses, or has not finished in time
   */
  void change(View leader, Collection<RaftPeer> members) throws IOException {
    succeeded(
        rpc.sendRequest(
            new SetConfigurationRequest(
                clientId,
                leader.replica(),
                leader.group(),
                CallId.getAndIncrement(),
                SetConfigurationRequest.Arguments.newBuilder()
                    .setMode(Mode.COMPARE_AND_SET)
                    .setServersInCurrentConf(List.copyOf(leader.peers()))
                    .setServersInNewConf(List.copyOf(members))
                    .build())));
  }

  /** Causes an election. */
  void stepDown(View leader) throws IOException {
    transferLead(leader, null);
  }

  /**
   * Asks the leader to hand its lead to a successor. Without a successor, the followers elect one.
   */
  void transferLead(View leader, RaftPeerId successor) throws IOException {
    succeeded(
        rpc.sendRequest(
            new TransferLeadershipRequest(
                clientId,
                leader.replica(),
                leader.group(),
                CallId.getAndIncrement(),
                successor,
                timeout.toMillis())));
  }

  @Override
  public void close() {
    try {
      rpc.close();
    } catch (IOException e) {
      // The operating system closes the connections when the process ends.
    }
  }
}
