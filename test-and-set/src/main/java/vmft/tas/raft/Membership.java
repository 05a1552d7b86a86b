package vmft.tas.raft;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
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
import vmft.core.Daemon;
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
 * such a start cannot mix them with the new ones.
 */
final class Membership {
  /** A new replica first receives the claims, so the leader answers late. */
  static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

  /** An election needs less. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  /** The other hosts join a new group within this time. Until then it may look too small. */
  private static final Duration FIRST_START = Duration.ofSeconds(20);

  /** A leader that has lost its majority steps down long before so many questions. */
  private static final int UNKNOWN = 5;

  /** How long a removal is tried, because the group may be electing a leader. */
  private static final Duration REMOVAL = Duration.ofSeconds(15);

  private static final long RETRY_NANOS = 300_000_000;

  private final ArbiterGroup listed;
  private final Member self;
  private final TlsSettings tls;
  private final RaftServer server;
  private final Consumer<String> notes;
  private final Consumer<ArbiterGroup> changes;
  private final CompletableFuture<Void> ready;
  private final CompletableFuture<Void> removed;

  private ArbiterGroup present;

  /** Hosts that have been members, so those that are missing have been removed. */
  private final Set<String> seen = new HashSet<>();

  private String lastNote = "";
  private String waiting = "";
  private boolean joined;

  /** How many leaders in a row did not know this member. */
  private int unknown;

  private long leaderless = System.nanoTime() - PATIENCE.toNanos();
  private long added = System.nanoTime() - FIRST_START.toNanos();

  /**
   * @param listed the hosts to ask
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
      Consumer<String> notes,
      Consumer<ArbiterGroup> changes,
      CompletableFuture<Void> ready,
      CompletableFuture<Void> removed) {
    this.listed = listed;
    this.present = listed;
    this.self = self;
    this.tls = tls;
    this.server = server;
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

  /** Blocks for some seconds if other hosts do not answer. */
  void check() throws IOException {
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
    } else if (led || !member || System.nanoTime() - leaderless > PATIENCE.toNanos()) {
      lookForGroup(own);
    }
  }

  /**
   * Whether the leader counts on this replica. A new one reads old members from the log, which may
   * include itself before it was removed.
   */
  private boolean isConfirmed(Division own) {
    if (own.getInfo().isLeader()) {
      return true;
    }
    ArbiterGroup group = RaftSettings.cluster(own.getRaftConf().getAllPeers(), listed);
    try (GroupClient client = new GroupClient(group, tls, ANSWER_TIMEOUT)) {
      return group
          .member(String.valueOf(own.getInfo().getLeaderId()))
          .flatMap(client::ask)
          .filter(leader -> leader.leads() && !leader.changing() && isIn(leader.peers()))
          .isPresent();
    }
  }

  /** Whether these members include this replica, under its present address. */
  private boolean isIn(Collection<RaftPeer> peers) {
    return peers.stream()
        .anyMatch(
            peer ->
                peer.getId().equals(server.getId()) && peer.getAddress().equals(self.address()));
  }

  private void announce(Division own) {
    Collection<RaftPeer> peers = own.getRaftConf().getCurrentPeers();
    boolean changing = !own.getRaftConf().getPreviousPeers().isEmpty();
    if (changing || own.getInfo().getLastAppliedIndex() < own.getRaftConf().getLogEntryIndex()) {
      return;
    }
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

  private void lookForGroup(Division own) throws IOException {
    Map<String, Member> others = new LinkedHashMap<>();
    Stream<Member> known = joined ? present.members().stream() : Stream.empty();
    Stream.concat(listed().members().stream(), known)
        .filter(other -> !other.id().equals(self.id()))
        .forEach(other -> others.put(other.id(), other));
    ArbiterGroup asked = new ArbiterGroup(List.copyOf(others.values()), listed.cluster());
    try (GroupClient client = new GroupClient(asked, tls, ANSWER_TIMEOUT)) {
      Map<String, View> views = ask(asked, client);
      Optional<View> leader = views.values().stream().filter(View::leads).findFirst();
      if (leader.isPresent()) {
        join(own, leader.get(), client);
        return;
      }
      List<String> silent =
          others.keySet().stream().filter(other -> !views.containsKey(other)).toList();
      boolean hasGroup = own != null && !own.getRaftConf().getCurrentPeers().isEmpty();
      if (hasGroup || views.values().stream().anyMatch(View::hasGroup)) {
        note("%s is up; waiting for a majority of the hosts", silent);
      } else if (!silent.isEmpty()) {
        note("%s is up; the first start needs all hosts", silent);
      } else if (others.keySet().stream().allMatch(other -> self.id().compareTo(other) < 0)) {
        start(own);
      }
    }
  }

  private static Map<String, View> ask(ArbiterGroup asked, GroupClient client) {
    Map<String, CompletableFuture<Optional<View>>> answers = new LinkedHashMap<>();
    for (Member other : asked.members()) {
      answers.put(
          other.id(),
          CompletableFuture.supplyAsync(
              () -> client.ask(other), task -> Daemon.start("test-and-set-question", task)));
    }
    Map<String, View> views = new LinkedHashMap<>();
    answers.forEach((id, answer) -> answer.join().ifPresent(view -> views.put(id, view)));
    return views;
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
      leave(own, true); // it was added to a group that has never started
    }
    add(RaftGroup.valueOf(RaftGroupId.randomId(), RaftSettings.peer(self)));
  }

  private void join(Division own, View leader, GroupClient client) throws IOException {
    boolean known = leader.peer(server.getId()).isPresent();
    boolean hasData = own != null && own.getMemberId().getGroupId().equals(leader.group());
    if (joined && hasData && !known) {
      if (++unknown == UNKNOWN) {
        leave(own, false);
        removed.complete(null);
      }
      return;
    }
    if (hasData && isIn(leader.peers())) {
      if (!own.getInfo().isAlive()) {
        leave(own, false);
        add(RaftGroup.valueOf(leader.group()));
      } else if (own.getInfo().getLeaderId() == null) {
        note(
            "%%s is up, but %s does not reach it at %s. Check the firewall; after a change of address, wait a few minutes"
                .formatted(leader.replica(), self.address()),
            List.of());
      }
      return;
    }
    List<RaftPeer> members = new ArrayList<>(leader.peers());
    if (known) {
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
    if (own != null && (!hasData || !own.getInfo().isAlive())) {
      leave(own, !hasData);
      own = null;
    }
    if (own == null) {
      add(RaftGroup.valueOf(leader.group()));
    }
    members.add(RaftSettings.peer(self));
    client.change(leader, members);
  }

  /** See {@link ArbiterServer#remove}. */
  static boolean remove(ArbiterGroup cluster, TlsSettings tls, String id) throws IOException {
    long end = System.nanoTime() + REMOVAL.toNanos();
    while (true) {
      try (GroupClient client = new GroupClient(cluster, tls, ANSWER_TIMEOUT)) {
        Map<String, View> answers = ask(cluster, client);
        Collection<View> views = answers.values();
        if (!views.isEmpty() && views.stream().noneMatch(View::hasGroup)) {
          return false;
        }
        View leader =
            views.stream()
                .filter(View::leads)
                .findFirst()
                .orElseThrow(() -> new IOException("no majority of the hosts answers"));
        List<RaftPeer> members = new ArrayList<>(leader.peers());
        if (!members.removeIf(peer -> peer.getId().toString().equals(id))) {
          if (answers.containsKey(id)) {
            throw new IllegalArgumentException(
                id + " is just joining the others; stop ./vmft host there first");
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

  private void add(RaftGroup group) throws IOException {
    added = System.nanoTime();
    leaderless = added;
    manage(
        GroupManagementRequest.newAdd(
            ClientId.randomId(), server.getId(), CallId.getAndIncrement(), group, false));
  }

  private void leave(Division own, boolean delete) throws IOException {
    RaftGroupId group = own.getMemberId().getGroupId();
    manage(
        GroupManagementRequest.newRemove(
            ClientId.randomId(), server.getId(), CallId.getAndIncrement(), group, delete, false));
  }

  private void manage(GroupManagementRequest request) throws IOException {
    var reply = server.groupManagement(request);
    if (reply.getException() != null) {
      throw reply.getException();
    }
  }
}
