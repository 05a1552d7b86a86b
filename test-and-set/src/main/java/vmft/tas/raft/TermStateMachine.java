package vmft.tas.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import vmft.core.DurableFile;
import vmft.tas.Transaction;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.tas.raft.Command.Reply;

/**
 * Connects a {@link TermTable} to Ratis, which applies log entries and saves and loads snapshots on
 * one thread.
 */
final class TermStateMachine extends BaseStateMachine {
  /** The reason when it was stopped on purpose. */
  static final String CLOSED = "closed";

  private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
  private final Runnable onReady;
  private final Consumer<String> onStopped;
  private final Questions questions;
  private final Watchers watchers = new Watchers();
  private volatile TermTable table = new TermTable();
  private volatile boolean leaderKnown;

  /** Whether an entry is newer than the last snapshot that {@link Sweeper} wants in one. */
  private volatile boolean needsSnapshot;

  /**
   * The latest snapshot, or null if there is none. The storage would list its folder for each entry
   * to find that out.
   */
  private volatile SnapshotInfo latest;

  /** Answers the question for a {@link Standing}. */
  interface Questions {
    byte[] answer(ByteBuffer question, boolean hasMachines)
        throws IOException, MalformedCommandException;
  }

  /** The leader's own request to free texts. No bytes from a client become one. */
  record Sweep(Duration grace) implements Message {
    @Override
    public ByteString getContent() {
      return ByteString.EMPTY;
    }
  }

  /**
   * @param onReady runs when this replica knows a leader and has at least one log entry, and
   *     possibly again later. Before that, the others assume it has lost its log, and its vote does
   *     not count.
   * @param onStopped receives the reason when this replica has stopped serving
   */
  TermStateMachine(Runnable onReady, Consumer<String> onStopped, Questions questions) {
    this.questions = questions;
    this.onReady = onReady;
    this.onStopped = onStopped;
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage raftStorage)
      throws IOException {
    super.initialize(server, groupId, raftStorage);
    storage.init(raftStorage);
    getLifeCycle().startAndTransition(this::loadLatestSnapshot, IOException.class);
  }

  /** Rejects malformed commands and forged claims before they enter the log. */
  @Override
  public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
    TransactionContext.Builder transaction =
        TransactionContext.newBuilder().setStateMachine(this).setClientRequest(request);
    try {
      Command command =
          request.getMessage() instanceof Sweep sweep
              ? table.condemn(sweep.grace())
              : admitted(request.getMessage().getContent().toByteArray());
      return transaction.setLogData(ByteString.copyFrom(command.encode())).build();
    } catch (MalformedCommandException | SecurityException e) {
      TransactionContext refused = transaction.build();
      refused.setException(new StateMachineException("refused: " + e.getMessage()));
      return refused;
    }
  }

  private List<String> members() throws IOException {
    return getServer().join().getDivision(getGroupId()).getRaftConf().getAllPeers().stream()
        .map(peer -> peer.getId().toString())
        .toList();
  }

  /**
   * The log entry for a request. A claim that the table does not admit becomes a probe: it does not
   * win, and a deposed leader cannot say so.
   */
  private Command admitted(byte[] bytes) throws IOException, MalformedCommandException {
    Command command = Command.decodeRequest(bytes);
    List<String> members = command instanceof Command.Commit ? members() : List.of();
    return command
        .asTransaction()
        .map(request ->
            table
                .admit(request, members)
                .filter(entry -> entry.claims().stream().allMatch(table::admitsText))
                .map(Command::of)
                .orElseGet(() -> new Command.Probe(request.first())))
        .orElse(command);
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    byte[] command = entry.getStateMachineLogEntry().getLogData().toByteArray();
    byte[] answer = apply(command);
    updateLastAppliedTermIndex(TermIndex.valueOf(entry));
    checkReady();
    return CompletableFuture.completedFuture(Message.valueOf(ByteString.copyFrom(answer)));
  }

  /**
   * Replicas must all do the same, so a malformed entry is answered rather than thrown.
   *
   * @return a {@link Reply}
   */
  byte[] apply(byte[] encoded) {
    try {
      Command command = Command.decode(encoded);
      if (command instanceof Command.Free free) {
        table.free(free.digests());
      }
      needsSnapshot |= command instanceof Command.Free || command instanceof Command.Commit;
      return command.asTransaction().map(this::commit).orElse(Reply.ALIVE).bytes();
    } catch (MalformedCommandException e) {
      return Reply.REFUSED.bytes();
    }
  }

  private Reply commit(Transaction entry) {
    return switch (table.apply(entry, it -> watchers.onNewClaim(it.term().machine().name()))) {
      case WON -> Reply.WON;
      case LOST -> Reply.LOST;
      case UNKNOWN -> Reply.FULL;
    };
  }

  /** See {@link Watchers#await}. */
  CompletableFuture<Boolean> awaitChange(Mirror.Question question, int millis) {
    return watchers.await(table, question, millis);
  }

  @Override
  public CompletableFuture<Message> queryStale(Message question, long minIndex) {
    try {
      byte[] answer = questions.answer(question.getContent().asReadOnlyByteBuffer(), hasMachines());
      return CompletableFuture.completedFuture(Message.valueOf(ByteString.copyFrom(answer)));
    } catch (IOException | MalformedCommandException e) {
      return CompletableFuture.failedFuture(new StateMachineException(e.getMessage()));
    }
  }

  TermTable table() {
    return table;
  }

  boolean needsSnapshot() {
    return needsSnapshot;
  }

  /**
   * Whether any machine has been claimed. It also searches the log, which a replica without a
   * leader has not applied.
   */
  boolean hasMachines() throws IOException {
    long next = getLastAppliedTermIndex().getIndex() + 1;
    if (table.hasMachines()) {
      return true;
    }
    RaftLog log = getServer().join().getDivision(getGroupId()).getRaftLog();
    for (; next < log.getNextIndex(); next++) {
      LogEntryProto entry = log.get(next);
      if (entry != null && entry.hasStateMachineLogEntry() && claimsMachine(entry)) {
        return true;
      }
    }
    return table.hasMachines(); // a snapshot may have replaced entries meanwhile
  }

  private static boolean claimsMachine(LogEntryProto entry) {
    try {
      return Command.decode(entry.getStateMachineLogEntry().getLogData().toByteArray())
          .asTransaction()
          .filter(it -> TermTable.isMachine(it.first().term().machine().name()))
          .isPresent();
    } catch (MalformedCommandException e) {
      return false;
    }
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return storage;
  }

  @Override
  public SnapshotInfo getLatestSnapshot() {
    return latest;
  }

  @Override
  public long takeSnapshot() throws IOException {
    TermIndex applied = getLastAppliedTermIndex();
    Path file = storage.getSnapshotFile(applied.getTerm(), applied.getIndex()).toPath();
    table.save(file);
    FileInfo info = new FileInfo(file, MD5FileUtil.computeAndSaveMd5ForFile(file.toFile()));
    latest = storage.updateLatestSnapshot(new SingleFileSnapshotInfo(info, applied));
    needsSnapshot = false;
    return applied.getIndex();
  }

  @Override
  public void pause() {
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
  }

  /** Loads a snapshot the leader has sent because this replica lagged too far behind. */
  @Override
  public void reinitialize() throws IOException {
    SingleFileSnapshotInfo received = storage.loadLatestSnapshot();
    if (received != null) { // Ratis does not force it, and deletes the log before it
      DurableFile.adopt(received.getFile().getPath());
    }
    getLifeCycle().startAndTransition(this::loadLatestSnapshot, IOException.class);
  }

  @Override
  public void close() {
    getLifeCycle().checkStateAndClose();
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
    leaderKnown = leader != null;
    table.onNewLeader();
    checkReady();
  }

  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    super.notifyTermIndexUpdated(term, index);
    checkReady();
  }

  /** A replica that is being added has missed the repetitions that no log entry records. */
  @Override
  public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto members) {
    ByteString self = getId().toByteString();
    if (members.getOldPeersCount() > 0
        && members.getOldPeersList().stream().noneMatch(peer -> peer.getId().equals(self))) {
      table.touchAll();
    }
  }

  @Override
  public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
    onStopped.accept("cannot write the log: " + RaftSettings.describe(cause));
  }

  @Override
  public void notifyServerShutdown(RoleInfoProto role, boolean allServer) {
    onStopped.accept(CLOSED);
  }

  private void checkReady() {
    if (leaderKnown && getLastAppliedTermIndex().getIndex() >= 0) {
      onReady.run();
    }
  }

  private void loadLatestSnapshot() throws IOException {
    SingleFileSnapshotInfo snapshot = storage.loadLatestSnapshot();
    latest = snapshot;
    if (snapshot == null) {
      return;
    }
    table = TermTable.load(snapshot.getFile().getPath());
    setLastAppliedTermIndex(snapshot.getTermIndex());
    checkReady();
  }
}
