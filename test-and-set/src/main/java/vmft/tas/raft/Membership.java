package vmft.tas.raft;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServer.Division;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.tas.Majority;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.GroupClient.View;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;

/**
 * Brings the replica of one host into the Raft group of its cluster. {@link #check} runs
 * periodically.
 *
 * <p>A replica without data never votes: it could forget a winner. The first of the hosts starts a
 * group, with itself as the only member, and only after every other host has answered that it has
 * no data either. All others ask to be added, and count as members when they have all claims. A
 * member that has lost its data is removed first.
 *
 * <p>Each start of a group has its own Raft id. So a replica that returns with data from before
 * such a start cannot mix them with the new ones. If two groups meet, {@link Founding} decides
 * which one continues. The hosts of the other set their data aside; no data is ever deleted.
 */
final class Membership {
  /** A new replica first receives the claims, so the leader answers late. */
  static final Duration ANSWER_TIMEOUT = TimeLimit.ofSeconds(5);

  /** An election needs less. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  /** The other hosts join a new group within this time. Until then it may look too small. */
  private static final Duration FIRST_START = Duration.ofSeconds(20);

  /** A leader that has lost its majority steps down long before so many questions. */
  private static final int UNKNOWN = 5;

  /** How long a removal is tried, because the group may be electing a leader. */
  private static final Duration REMOVAL = TimeLimit.ofSeconds(15);

  /**
   * The interval between two searches for another group. Each opens connections to the silent
   * members.
   */
  private static final Duration LOOK = Duration.ofSeconds(2);

  /** A replica that cannot catch up for another reason must not keep the group electing. */
  private static final Duration NEXT_ELECTION = Duration.ofSeconds(30);

  /** The least interval between two searches for the group, for the same reason. */
  private static final Duration SEARCH = Duration.ofMillis(400);

  private static final long RETRY_NANOS = 300_000_000;

  private final ArbiterGroup listed;
  private final Member self;
  private final TlsSettings tls;
  private final RaftServer server;
  private final StorageDirectory storage;
  private final Rivals rivals;
  private final Callbacks callbacks;
  private final BooleanSupplier admitted;
  private final Consumer<String> notes;
  private final Consumer<ArbiterGroup> changes;
  private final CompletableFuture<Void> ready;
  private final CompletableFuture<Void> removed;

  private ArbiterGroup present;

  /** Hosts that have been members, so those that are missing have been removed. */
  private final Set<String> seen = new HashSet<>();

  private String lastNote = "";
  private String waiting = "";
  private volatile boolean joined;

  /** How many leaders in a row did not know this member. */
  private int unknown;

  /** The end of this replica's log while it catches up, and when it counts as stuck there. */
  private long nextIndex = -1;

  private long stalledAt;

  private long leaderless = System.nanoTime() - PATIENCE.toNanos() + SEARCH.toNanos();
  private final long started = System.nanoTime();
  private long searched = started - SEARCH.toNanos() / 2;
  private long looked = System.nanoTime() - LOOK.toNanos();
  private volatile long added = System.nanoTime() - FIRST_START.toNanos();

  /**
   * @param listed the hosts to ask
   * @param admitted see {@link HostArbiter#admit}
   * @param notes receives a line when this replica has to wait
   * @param changes receives the members whenever they have changed
   * @param ready completes when this replica is a member and has all claims
   * @param removed completes when another host has removed this one from the running group
   */
  Membership(
      ArbiterGroup listed,
      Member self,
      TlsSettings tls,
      RaftServer server,
      StorageDirectory storage,
      Rivals rivals,
      Callbacks callbacks,
      BooleanSupplier admitted,
      Consumer<String> notes,
      Consumer<ArbiterGroup> changes,
      CompletableFuture<Void> ready,
      CompletableFuture<Void> removed) {
    this.listed = listed;
    this.present = listed;
    this.self = self;
    this.tls = tls;
    this.server = server;
    this.storage = storage;
    this.rivals = rivals;
    this.callbacks = callbacks;
    this.admitted = admitted;
    this.notes = notes;
    this.changes = changes;
    this.ready = ready;
    this.removed = removed;
  }

  /** Returns the part of the server that belongs to the group; null if there is none yet. */
  Division division() throws IOException {
    for (RaftGroupId group : server.getGroupIds()) {
      return server.getDivision(group);
    }
    return null;
  }

  boolean hasJoined() {
    return joined;
  }

  /** Whether it has just started or asked to be added, and so is likely to join at any moment. */
  boolean isAboutToJoin() {
    long now = System.nanoTime();
    return !joined && Math.min(now - started, now - added) < PATIENCE.toNanos();
  }

  /** See {@link HostArbiter#found}. */
  synchronized void found(UUID id) throws IOException {
    if (division() == null) {
      add(RaftGroup.valueOf(RaftGroupId.valueOf(id), RaftSettings.peers(listed)));
    }
  }

  /** Blocks for some seconds if other hosts do not answer. */
  synchronized void check() throws IOException {
    if (removed.isDone()) {
      return;
    }
    Division own = division();
    boolean member =
        own != null
            && own.getInfo().isAlive()
            && (isIn(own.getRaftConf().getCurrentPeers()) || own.getInfo().isLeader());
    boolean led = member && own.getInfo().getLeaderId() != null;
    if (led) {
      leaderless = System.nanoTime();
    }
    if (led && (joined || isConfirmed(own))) {
      unknown = 0;
      announce(own);
      lookForRivals(own);
    } else if ((led || !member || System.nanoTime() - leaderless > PATIENCE.toNanos())
        && System.nanoTime() - searched >= SEARCH.toNanos()) {
      searched = System.nanoTime();
      lookForGroup(own);
    }
  }

  /**
   * Whether the leader counts on this replica. A new one reads old members from the log, which may
   * include itself before it was removed.
   */
  private boolean isConfirmed(Division own) throws IOException {
    if (own.getInfo().isLeader()) {
      return true;
    }
    ArbiterGroup group = RaftSettings.cluster(own.getRaftConf().getAllPeers(), listed);
    try (GroupClient client = new GroupClient(group, tls, ANSWER_TIMEOUT)) {
      Optional<View> counting =
          group
              .member(String.valueOf(own.getInfo().getLeaderId()))
              .flatMap(client::ask)
              .filter(leader -> leader.leads() && !leader.changing() && isIn(leader.peers()));
      return counting.isPresent() && hasCaughtUp(own, counting.get(), client);
    }
  }

  /**
   * A leader never sends entries again that a member has confirmed. So a member whose folder is
   * restored from a backup gets them only from the next leader.
   */
  private boolean hasCaughtUp(Division own, View leader, GroupClient client) throws IOException {
    long next = own.getRaftLog().getNextIndex();
    long now = System.nanoTime();
    if (next > leader.committed()) {
      return true;
    }
    if (next != nextIndex) {
      nextIndex = next;
      stalledAt = now + PATIENCE.toNanos();
    } else if (now - stalledAt > 0) {
      stalledAt = now + NEXT_ELECTION.toNanos();
      notes.accept(
          "%s lacks claims that %s does not send, as after a restore from a backup. It asks for an election."
              .formatted(self.id(), leader.replica()));
      client.stepDown(leader);
    }
    return false;
  }

  /** Whether these members include this replica, under its present address. */
  private boolean isIn(Collection<RaftPeer> peers) {
    return peers.stream()
        .anyMatch(peer ->
            peer.getId().equals(server.getId()) && peer.getAddress().equals(self.address()));
  }

  private void announce(Division own) {
    Collection<RaftPeer> peers = own.getRaftConf().getCurrentPeers();
    boolean changing = !own.getRaftConf().getPreviousPeers().isEmpty();
    if (changing || own.getInfo().getLastAppliedIndex() < own.getRaftConf().getLogEntryIndex()) {
      return;
    }
    if (joined && !lastNote.isEmpty()) {
      notes.accept(self.id() + " is in touch with a majority again.");
    }
    lastNote = "";
    waiting = "";
    joined = true;
    ready.complete(null);
    ArbiterGroup group = RaftSettings.cluster(peers, present);
    group.members().forEach(member -> seen.add(member.id()));
    boolean complete = listed.members().stream().allMatch(member -> seen.contains(member.id()));
    boolean starting = System.nanoTime() - added < FIRST_START.toNanos();
    if (!group.equals(present) && (complete || !starting)) {
      present = group;
      changes.accept(group);
    }
  }

  /** The operator may change the list while this replica waits. */
  private ArbiterGroup listed() {
    try {
      return listed.resolve(tls);
    } catch (TlsException e) {
      return listed;
    }
  }

  /** A leader asks the members that it does not hear: they may belong to another group. */
  private void lookForRivals(Division own) throws IOException {
    if (System.nanoTime() - looked < LOOK.toNanos()) {
      return;
    }
    long patience = Math.max(LOOK.toMillis(), own.properties().maxRpcTimeoutMs());
    Stream<Member> silent =
        own.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
            .filter(follower -> follower.getLastRpcElapsedTimeMs() > patience)
            .flatMap(follower -> present.member(follower.getId().getId().toStringUtf8()).stream());
    try (Rivals.Survey survey = rivals.survey(silent, own)) {
      if (survey.winner().isPresent()) {
        yieldTo(survey.winner().get(), own, survey.client());
      } else {
        rivals.forget(survey);
      }
    } finally {
      looked = System.nanoTime();
    }
  }

  private void lookForGroup(Division own) throws IOException {
    Stream<Member> known = joined ? present.members().stream() : Stream.empty();
    List<Member> others =
        Stream.concat(listed().members().stream(), known)
            .filter(other -> !other.id().equals(self.id()))
            .toList();
    try (Rivals.Survey survey = rivals.survey(others.stream(), own)) {
      Map<String, View> views = survey.views();
      List<String> silent =
          others.stream().map(Member::id).distinct().filter(it -> !views.containsKey(it)).toList();
      boolean hasGroup = own != null && !own.getRaftConf().getCurrentPeers().isEmpty();
      if (survey.winner().isPresent()) {
        yieldTo(survey.winner().get(), own, survey.client());
      } else if (survey.ownLeader().isPresent()) {
        join(own, survey.ownLeader().get(), survey.client());
      } else if (views.values().stream().anyMatch(View::leads)) {
        note(
            "%s is up; other hosts run an arbiter that is older than its own or has no machines. It waits for them to restart with their data",
            silent);
      } else if (hasGroup || views.values().stream().anyMatch(View::hasGroup)) {
        note("%s is up; waiting for a majority of the hosts", silent);
      } else if (!silent.isEmpty()) {
        note("%s is up; the first start needs all hosts", silent);
      } else if (others.stream().allMatch(other -> self.id().compareTo(other.id()) < 0)) {
        start(own);
      }
    }
  }

  private void yieldTo(View leader, Division own, GroupClient client) throws IOException {
    joined = false;
    seen.clear();
    if (own != null) {
      leave(own);
    }
    join(null, leader, client);
  }

  /** Tells the user why this replica waits, unless that ends within a second. */
  private void note(String text, List<String> silent) {
    String line = text.formatted(self.id());
    if (!silent.isEmpty()) {
      line += " (no answer from " + String.join(", ", silent) + ")";
    }
    if (line.equals(waiting) && !line.equals(lastNote)) {
      notes.accept(line + ".");
      lastNote = line;
    }
    waiting = line;
  }

  /** Starts a group with this replica as its only member. */
  private void start(Division own) throws IOException {
    if (own != null) {
      leave(own); // it was added to a group that has never started
    }
    notes.accept(
        "No host has data of an arbiter, so %s starts one without machines.".formatted(self.id()));
    UUID id = HostArbiter.newGroup();
    storage
        .setAsideAllBut(id)
        .ifPresent(aside -> notes.accept("Unfinished data was moved to " + aside + "."));
    add(RaftGroup.valueOf(RaftGroupId.valueOf(id), RaftSettings.peer(self)));
  }

  /**
   * @param own null, or of the leader's group
   */
  private void join(Division own, View leader, GroupClient client) throws IOException {
    setAsideAllBut(leader.group());
    boolean known = leader.peer(server.getId()).isPresent();
    boolean hasData = own != null;
    if (joined && hasData && !known) {
      if (++unknown >= UNKNOWN) {
        try {
          leave(own);
        } finally {
          removed.complete(null); // Ratis may have closed the group by itself
        }
      }
      return;
    }
    if (hasData && isIn(leader.peers())) {
      if (!own.getInfo().isAlive()) {
        leave(own);
        add(RaftGroup.valueOf(leader.group()));
      } else if (own.getInfo().getLeaderId() == null) {
        note(
            "%%s is up, but %s does not reach it at %s. Check the firewall; after a change of address, wait a few minutes"
                .formatted(leader.replica(), self.address()),
            List.of());
      }
      return;
    }
    if (!admitted.getAsBoolean()) {
      return; // a clone would remove the real host
    }
    List<RaftPeer> members = new ArrayList<>(leader.peers());
    if (known) {
      Member holder = RaftSettings.cluster(leader.peers(), listed).member(self.id()).orElseThrow();
      // Two new hosts with one name are both admitted. Each would keep removing the other one.
      if (!isIn(leader.peers()) && callbacks.findsNamesakeAt(holder)) {
        note(
            "%%s does not join, because another computer has that name, at %s"
                .formatted(holder.address()),
            List.of());
        return;
      }
      notes.accept(
          self.id() + " has lost its data or has a new address. It asks to be added again.");
      members.removeIf(peer -> peer.getId().equals(server.getId()));
      joined = false;
      client.change(leader, members);
      return;
    }
    if (own == null) {
      notes.accept(self.id() + " asks the other hosts to be added.");
    }
    if (own != null && !own.getInfo().isAlive()) {
      leave(own);
      own = null;
    }
    if (own == null) {
      add(RaftGroup.valueOf(leader.group()));
    }
    members.add(RaftSettings.peer(self));
    client.change(leader, members);
  }

  /** See {@link ArbiterServer#members}. */
  static List<String> members(ArbiterGroup cluster, TlsSettings tls) throws IOException {
    try (GroupClient client = new GroupClient(cluster, tls, ANSWER_TIMEOUT)) {
      return client.askAll().values().stream()
          .filter(View::leads)
          .limit(1)
          .flatMap(leader -> leader.peers().stream())
          .map(peer -> peer.getId().toString())
          .sorted()
          .toList();
    }
  }

  /** See {@link ArbiterServer#remove}. */
  static boolean remove(ArbiterGroup cluster, TlsSettings tls, String id) throws IOException {
    long end = System.nanoTime() + REMOVAL.toNanos();
    while (true) {
      try (GroupClient client = new GroupClient(cluster, tls, ANSWER_TIMEOUT)) {
        Map<String, View> answers = client.askAll();
        Collection<View> views = answers.values();
        if (!views.isEmpty() && views.stream().noneMatch(View::hasGroup)) {
          return false;
        }
        View leader =
            views.stream()
                .filter(View::leads)
                .findFirst()
                .orElseThrow(() ->
                    new IOException(
                        "no majority of the hosts answers; start them, or see 'If a majority is lost for good' in docs/reference/TROUBLESHOOTING.md"));
        List<RaftPeer> members = new ArrayList<>(leader.peers());
        if (!members.removeIf(peer -> peer.getId().toString().equals(id))) {
          if (answers.containsKey(id)) {
            throw new IllegalArgumentException(
                id + Program.named(" is just joining the others; stop ./vmft host there first"));
          }
          return true;
        }
        if (members.isEmpty()) {
          throw new IllegalArgumentException(id + " is the only host, so it cannot be removed");
        }
        requireMajority(id, members, answers);
        client.change(leader, members);
        return true;
      } catch (IOException e) {
        if (System.nanoTime() > end) {
          throw new IOException("cannot remove %s: %s".formatted(id, RaftSettings.describe(e)), e);
        }
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  /** Ratis would accept the change, and then never elect a leader again. */
  private static void requireMajority(String id, List<RaftPeer> left, Map<String, View> answers) {
    List<String> names = left.stream().map(peer -> peer.getId().toString()).sorted().toList();
    List<String> up =
        names.stream().filter(it -> answers.containsKey(it) && answers.get(it).hasGroup()).toList();
    if (!Majority.of(names, up).exists()) {
      List<String> silent = names.stream().filter(it -> !up.contains(it)).toList();
      throw new IllegalArgumentException(
          "without %s, no majority of the hosts would answer; start or remove %s first"
              .formatted(id, String.join(" and ", silent)));
    }
  }

  private void setAsideAllBut(RaftGroupId group) throws IOException {
    storage
        .setAsideAllBut(group.getUuid())
        .ifPresent(aside ->
            notes.accept(
                "WARNING: the other hosts have another arbiter, which is newer or has machines. %s joins it, and has moved its own data to %s."
                    .formatted(self.id(), aside)));
  }

  private void add(RaftGroup group) throws IOException {
    added = System.nanoTime();
    leaderless = added;
    manage(
        GroupManagementRequest.newAdd(
            ClientId.randomId(), server.getId(), CallId.getAndIncrement(), group, false));
  }

  private void leave(Division own) throws IOException {
    RaftGroupId group = own.getMemberId().getGroupId();
    manage(
        GroupManagementRequest.newRemove(
            ClientId.randomId(), server.getId(), CallId.getAndIncrement(), group, false, false));
  }

  private void manage(GroupManagementRequest request) throws IOException {
    var reply = server.groupManagement(request);
    if (reply.getException() != null) {
      throw reply.getException();
    }
  }
}
