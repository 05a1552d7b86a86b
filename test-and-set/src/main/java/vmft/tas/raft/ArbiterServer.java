package vmft.tas.raft;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.core.Daemon;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.RaftSettings.LogLimits;
import vmft.tls.TlsSettings;

/** One replica of the test-and-set service. Methods may be called from any thread. */
public final class ArbiterServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ArbiterServer.class);
  private static final long CHECK_MILLIS = 500;

  /** The interval between two checks while a start waits for this server to join its group. */
  private static final long JOIN_MILLIS = 40;

  /** The interval between two checks while this server is quiet. */
  private static final long QUIET_CHECK_MILLIS = 2000;

  /** Claims wait while a leader hands over. */
  private static final long TRANSFER_MILLIS = 1000;

  private final Member member;
  private final StorageDirectory storage;
  private final Callbacks callbacks;
  private final Requests requests;
  private final SharedPort port;
  private final RaftServer server;

  /** The replica's membership in its cluster, or null in a fixed group. */
  private final Membership membership;

  /**
   * The state machine of the group that the replica of a cluster has joined last, or null before
   * the first.
   */
  private volatile TermStateMachine newest;

  private volatile boolean quiet;

  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private final CompletableFuture<String> stopped = new CompletableFuture<>();
  private final CompletableFuture<Void> removed = new CompletableFuture<>();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final ScheduledExecutorService timer =
      new ScheduledThreadPoolExecutor(3, Daemon.threads("test-and-set-timer"), new DiscardPolicy());

  /** A replica cannot start; the message tells the operator why, in one line. */
  public static final class StartException extends IOException {
    private static final long serialVersionUID = 1L;

    StartException(String message) {
      super(message);
    }
  }

  /**
   * Starts a replica. Returns before the group has elected a leader; see {@link #awaitReady}.
   *
   * @param tls decides whether clients and other replicas need a certificate
   * @param id of the member of the group to run
   * @param directory stores the claims; must survive restarts. Created if missing.
   */
  public static ArbiterServer start(ArbiterGroup group, TlsSettings tls, String id, Path directory)
      throws StartException {
    return start(group, tls, id, directory, LogLimits.DEFAULT);
  }

  static ArbiterServer start(
      ArbiterGroup group, TlsSettings tls, String id, Path directory, LogLimits limits)
      throws StartException {
    return new ArbiterServer(
        group,
        tls,
        id,
        directory,
        limits,
        RaftSettings.LEADER_SILENCE,
        () -> true,
        line -> {},
        members -> {},
        new RatisInternals());
  }

  /** Starts the replica of this host in a cluster; see {@link HostArbiter}. */
  static ArbiterServer join(
      ArbiterGroup cluster,
      TlsSettings tls,
      String id,
      Path directory,
      Duration silence,
      BooleanSupplier admitted,
      Consumer<String> notes,
      Consumer<ArbiterGroup> changes)
      throws StartException {
    return new ArbiterServer(
        cluster,
        tls,
        id,
        directory,
        LogLimits.DEFAULT,
        silence,
        admitted,
        notes,
        changes,
        new RatisInternals());
  }

  /**
   * Removes a dead or retired host from the running group of a cluster.
   *
   * @return false if the hosts that answer have not started a group yet
   * @throws IOException with one line for the user
   */
  public static boolean remove(ArbiterGroup cluster, TlsSettings tls, String id)
      throws IOException {
    return Membership.remove(cluster, tls, id);
  }

  /** The hosts as the leader knows them; empty without a leader. A host's own list can be stale. */
  public static List<String> members(ArbiterGroup cluster, TlsSettings tls) throws IOException {
    return Membership.members(cluster, tls);
  }

  /** Lets a host lead, so that a benchmark can choose whether a failure strikes the leader. */
  public static void giveLeadTo(ArbiterGroup cluster, TlsSettings tls, String id)
      throws IOException {
    try (GroupClient hosts = new GroupClient(cluster, tls, Duration.ofMillis(TRANSFER_MILLIS))) {
      hosts.transferLead(
          hosts.askAll().values().stream()
              .filter(GroupClient.View::leads)
              .findFirst()
              .orElseThrow(() -> new IOException("the arbiter has no leader")),
          RaftPeerId.valueOf(id));
    }
  }

  ArbiterServer(
      ArbiterGroup group,
      TlsSettings tls,
      String id,
      Path directory,
      LogLimits limits,
      Duration silence,
      BooleanSupplier admitted,
      Consumer<String> notes,
      Consumer<ArbiterGroup> changes,
      RatisInternals internals)
      throws StartException {
    Parameters parameters = RaftSettings.encryption(group, tls, admitted);
    SslContext encryption = RaftSettings.encryptionOfFrames(group, tls);
    member =
        group
            .member(id)
            .orElseThrow(() ->
                new StartException(
                    "the group has no replica \"%s\"; choose one of %s"
                        .formatted(id, group.names())));
    requireFreePort(member);
    storage = openStorage(directory, member, group);
    callbacks = new Callbacks(group, member, tls, notes);
    requests = new Requests(group, tls, callbacks, internals.elections);
    port =
        new SharedPort(
            encryption,
            encryption == null
                && tls.isOnlyForOwner(
                    InetSocketAddress.createUnresolved(member.host(), member.port())),
            requests);
    Rivals rivals = new Rivals(group, member, tls, storage);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, services) -> {
          // All hosts of a cluster have the keys of all machines and may add themselves.
          return group.cluster().isPresent()
              ? port.share(builder)
              : port.share(builder).intercept(new MembersOnly(group));
        });
    try {
      storage.lastVote().restoreIn(storage.raft());
      if (group.cluster().isPresent()) { // a host without data never votes, so this is safe
        storage
            .setAsideIfDamaged()
            .ifPresent(aside ->
                notes.accept(
                    "WARNING: the arbiter's data on %s is damaged, and was moved to %s. The other hosts send theirs."
                        .formatted(id, aside)));
      }
      TornEntry.cut(storage.raft());
      storage.makeDurable();
      RaftServer.Builder builder =
          RaftServer.newBuilder()
              .setServerId(RaftSettings.peer(member).getId())
              .setProperties(RaftSettings.forServer(member, storage.raft(), limits, silence))
              .setParameters(parameters)
              .setOption(RaftStorage.StartupOption.RECOVER);
      if (group.cluster().isEmpty()) {
        builder
            .setGroup(RaftSettings.group(group))
            .setStateMachine(
                new TermStateMachine(
                    () -> ready.complete(null), stopped::complete, (question, has) -> new byte[0]));
      } else {
        builder.setStateMachineRegistry(
            added -> newest = new TermStateMachine(() -> {}, this::onLeft, rivals::answer));
      }
      server = start(builder);
    } catch (IOException | RuntimeException e) {
      requests.close();
      port.close();
      storage.close();
      requireWorkingDisk(directory);
      throw new StartException(
          "cannot load the terms in %s: %s; if its files are damaged and all other replicas are ready, rename it and start again"
              .formatted(directory, RaftSettings.describe(e)));
    }
    requests.serve(server);
    OpenConnections connections = new OpenConnections(server);
    repeat(() -> connections.check(quiet));
    membership =
        group.cluster().isEmpty()
            ? null
            : new Membership(
                group, member, tls, server, storage, rivals, callbacks, admitted, notes, changes,
                ready, removed);
    if (membership != null) {
      internals.warnings().forEach(notes);
      repeat(() -> quiet = requests.checkQuiet());
      repeat(membership::check, () -> membership.isAboutToJoin() ? JOIN_MILLIS : checkMillis());
      internals.proxies.ifPresent(it -> repeat(new PeerAddresses(server, it)::check));
      repeat(new Sweeper(server, limits.textGrace())::check);
    }
  }

  /**
   * Renames a directory that belongs to another replica or group.
   *
   * @return its new name; empty if this replica can use it
   * @throws StartException if that replica runs
   */
  public static Optional<Path> setAsideIfForeign(Path directory, String id, ArbiterGroup group)
      throws IOException {
    return StorageDirectory.setAsideIfForeign(directory, id, group);
  }

  /** Intact data on a full disk must not be taken for damaged. */
  private static void requireWorkingDisk(Path directory) throws StartException {
    try {
      StorageDirectory.probe(directory, HostArbiter.ROOM_BYTES);
    } catch (IOException e) {
      throw new StartException(
          "cannot write to %s: %s; make room on that disk or repair it, and start again"
              .formatted(directory, StorageDirectory.reason(e)));
    }
  }

  /**
   * A replica of a cluster can leave a Raft group and join another one, so only a fault stops it.
   */
  private void onLeft(String reason) {
    if (!reason.equals(TermStateMachine.CLOSED)) {
      stopped.complete(reason);
    }
  }

  private interface Task {
    void run() throws IOException;
  }

  private long checkMillis() {
    return quiet ? QUIET_CHECK_MILLIS : CHECK_MILLIS;
  }

  private void repeat(Task task) {
    repeat(task, this::checkMillis);
  }

  private void repeat(Task task, LongSupplier pauseMillis) {
    Runnable safely =
        () -> {
          try {
            task.run();
          } catch (IOException | RuntimeException e) {
            LOG.info("{} tries again", member, e);
          }
          repeat(task, pauseMillis);
        };
    var _ = timer.schedule(safely, pauseMillis.getAsLong(), TimeUnit.MILLISECONDS);
  }

  /** Ratis would end the process if it cannot listen, so check first. */
  private static void requireFreePort(Member member) throws StartException {
    try (ServerSocket probe = new ServerSocket()) {
      probe.setReuseAddress(true);
      probe.bind(TlsSettings.listenAddress(member.host(), member.port()));
    } catch (IOException e) {
      throw new StartException(
          String.format(
              "replica %s cannot listen on %s (%s); choose a free port and an address of this host",
              member.id(), member.address(), e.getMessage()));
    }
  }

  private static StorageDirectory openStorage(Path directory, Member member, ArbiterGroup group)
      throws StartException {
    try {
      return StorageDirectory.open(directory, member, group);
    } catch (StartException e) {
      throw e;
    } catch (IOException e) {
      throw new StartException(
          "cannot write to %s (%s); choose another directory"
              .formatted(directory, StorageDirectory.reason(e)));
    }
  }

  private static RaftServer start(RaftServer.Builder builder) throws IOException {
    RaftServer server = builder.build();
    try {
      server.start();
      return server;
    } catch (IOException | RuntimeException e) {
      server.close();
      throw e;
    }
  }

  /**
   * Waits until this replica has joined a majority with a leader.
   *
   * @return false after the timeout
   */
  public boolean awaitReady(Duration timeout) throws InterruptedException {
    try {
      ready.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  void found(UUID group) throws IOException {
    membership.found(group);
  }

  /** Whether the group of its cluster counts on this replica. */
  boolean isMember() {
    return membership.hasJoined();
  }

  /** Whether it sends or needs only rare heartbeats, as of the last check. */
  boolean isQuiet() {
    return quiet;
  }

  boolean hasClone() {
    return callbacks.hasClone();
  }

  void examineWith(Function<byte[], CompletionStage<byte[]>> examiner) {
    requests.examineWith(examiner);
  }

  /**
   * Returns the index of the last log entry that this replica of a cluster has applied, or -1
   * without a group.
   */
  long appliedIndex() {
    TermStateMachine machine = newest;
    return machine == null ? -1 : machine.getLastAppliedTermIndex().getIndex();
  }

  /** The Raft term of that entry. Only for a member of a cluster. */
  long appliedTerm() {
    return newest.getLastAppliedTermIndex().getTerm();
  }

  /**
   * Lets another server lead, if this one does. It keeps the lead if that fails. Does not block.
   */
  void leaveLeadTo(String other) {
    try {
      for (RaftGroupId group : server.getGroupIds()) {
        if (server.getDivision(group).getInfo().isLeader()) {
          var _ =
              server.transferLeadershipAsync(
                  new TransferLeadershipRequest(
                      ClientId.randomId(),
                      server.getId(),
                      group,
                      0,
                      RaftPeerId.valueOf(other),
                      TRANSFER_MILLIS));
        }
      }
    } catch (IOException e) {
      LOG.info("{} keeps the lead: {}", member, e.getMessage());
    }
  }

  public int port() {
    return member.port();
  }

  /**
   * Completes with the reason when the replica has stopped serving: after {@link #close}, or
   * because its disk failed.
   */
  public CompletionStage<String> stopped() {
    return stopped.minimalCompletionStage();
  }

  /**
   * Waits for the reason why the replica has stopped, for callers that ask repeatedly. With {@link
   * #stopped()}, each stage would stay in memory until the replica stops.
   */
  Optional<String> awaitStop(Duration timeout) throws InterruptedException {
    try {
      return Optional.of(stopped.get(timeout.toMillis(), TimeUnit.MILLISECONDS));
    } catch (TimeoutException e) {
      return Optional.empty();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Completes when another host has removed this one from the running group of its cluster. */
  CompletionStage<Void> removed() {
    return removed.minimalCompletionStage();
  }

  private void closeRatis() throws IOException {
    if (closed.getAndSet(true)) {
      return; // a successor may own the folder
    }
    List<RaftServer.Division> groups = new ArrayList<>();
    try {
      for (RaftGroupId group : server.getGroupIds()) {
        groups.add(server.getDivision(group));
      }
    } finally {
      server.close();
    }
    for (RaftServer.Division group : groups) {
      saveVote(group);
    }
  }

  private void saveVote(RaftServer.Division group) throws IOException {
    RaftStorage files;
    try {
      files = group.getRaftStorage();
    } catch (IllegalStateException e) {
      return; // the group was just being added, and has not voted without its storage
    }
    storage
        .lastVote()
        .save(files.getStorageDir().getRoot().toPath(), files.getMetadataFile().getMetadata());
  }

  /** Stops the replica. Its claims stay in the directory. */
  @Override
  public void close() {
    timer.shutdownNow();
    requests.close();
    try {
      closeRatis();
    } catch (IOException e) {
      // Nothing is lost: a majority had every answered command on disk.
    } finally {
      port.close();
      storage.close();
      stopped.complete(TermStateMachine.CLOSED);
    }
  }
}
