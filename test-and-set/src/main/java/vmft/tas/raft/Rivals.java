package vmft.tas.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer.Division;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.tas.raft.GroupClient.View;
import vmft.tas.raft.Standing.Caller;
import vmft.tls.TlsSettings;

/**
 * Finds the other {@link Founding foundings} of a host's cluster. Often only one of two groups
 * lists hosts of the other, so a host that asks also says where it is.
 */
final class Rivals {
  /** The most hosts that are tracked, which is as many as a list of hosts can have. */
  private static final int MAX_HOSTS = 100;

  private final ArbiterGroup cluster;
  private final Member self;
  private final TlsSettings tls;
  private final StorageDirectory storage;

  /** Hosts of other groups, by name. */
  private final Map<String, Member> met = new ConcurrentHashMap<>();

  /**
   * What the other hosts have said.
   *
   * @param client for the asked hosts; null if there were none
   * @param ownLeader of this host's group
   * @param winner the leader of a group that this host must join
   */
  record Survey(
      GroupClient client, Map<String, View> views, Optional<View> ownLeader, Optional<View> winner)
      implements AutoCloseable {
    @Override
    public void close() {
      if (client != null) {
        client.close();
      }
    }
  }

  Rivals(ArbiterGroup cluster, Member self, TlsSettings tls, StorageDirectory storage) {
    this.cluster = cluster;
    this.self = self;
    this.tls = tls;
    this.storage = storage;
  }

  /** Answers the question for this host's {@link Standing}, on any thread. */
  byte[] answer(ByteBuffer question, boolean hasMachines)
      throws IOException, MalformedCommandException {
    Standing.decodeQuestion(question)
        .filter(caller -> cluster.cluster().equals(Optional.of(caller.id())))
        .ifPresent(caller -> meet(caller.host()));
    return new Standing(cluster.cluster().orElseThrow(), hasMachines, storage.setAside()).encode();
  }

  private void meet(Member host) {
    if (met.size() < MAX_HOSTS) {
      met.put(host.id(), host);
    }
  }

  /** Stops asking the hosts of a survey. Those that still have another group will call again. */
  void forget(Survey survey) {
    if (survey.client() != null) {
      survey.client().group().members().forEach(host -> met.remove(host.id()));
    }
  }

  /**
   * Asks these hosts, and those that have been met. Blocks for some seconds if one does not answer.
   *
   * @param own null if this host has no group
   */
  Survey survey(Stream<Member> hosts, Division own) throws IOException {
    List<Member> asked = distinct(Stream.concat(met.values().stream(), hosts).toList());
    if (asked.isEmpty()) {
      return new Survey(null, Map.of(), Optional.empty(), Optional.empty());
    }
    GroupClient client =
        new GroupClient(new ArbiterGroup(asked, cluster.cluster()), tls, Membership.ANSWER_TIMEOUT);
    try {
      return survey(client, own);
    } catch (IOException | RuntimeException e) {
      client.close();
      throw e;
    }
  }

  /**
   * Returns the other hosts without duplicates. Of two with one name or one address, the later one
   * counts.
   */
  private List<Member> distinct(Collection<Member> hosts) {
    Map<String, Member> byName = new LinkedHashMap<>();
    for (Member host : hosts) {
      if (!host.id().equals(self.id())) {
        byName.values().removeIf(other -> other.address().equals(host.address()));
        byName.put(host.id(), host);
      }
    }
    return List.copyOf(byName.values());
  }

  private Survey survey(GroupClient client, Division own) throws IOException {
    RaftGroupId group = own == null ? null : own.getMemberId().getGroupId();
    Map<String, View> views = client.askAll();
    Optional<View> ownLeader =
        views.values().stream().filter(it -> it.leads() && it.group().equals(group)).findFirst();
    Map<Founding, View> leaders = new HashMap<>();
    for (Member host : client.group().members()) {
      View view = views.get(host.id());
      if (view == null || !view.hasGroup() || view.group().equals(group)) {
        continue;
      }
      Optional<Founding> founding = founding(host, view, client, own != null);
      if (founding.isEmpty()) {
        views.remove(host.id());
      } else if (view.leads()) {
        leaders.put(founding.get(), view);
      } else { // the next survey finds its leader
        RaftSettings.cluster(view.peers(), cluster).members().forEach(this::meet);
      }
    }
    Optional<Founding> best = leaders.keySet().stream().max(Founding.RANK);
    if (best.isPresent() && own != null && !founding(own, ownLeader).yieldsTo(best.get())) {
      best = Optional.empty();
    }
    return new Survey(client, views, ownLeader, best.map(leaders::get));
  }

  /**
   * Asks a host for its founding. Returns empty if it does not answer, or belongs to another
   * cluster.
   */
  private Optional<Founding> founding(Member host, View view, GroupClient client, boolean calls) {
    Optional<Caller> caller = cluster.cluster().filter(it -> calls).map(it -> new Caller(it, self));
    try {
      Standing standing = client.standing(host, view.group(), caller);
      if (!Optional.of(standing.cluster()).equals(cluster.cluster())) {
        return Optional.empty();
      }
      return Optional.of(
          new Founding(
              view.group().getUuid(), standing.hasMachines(), view.leads(), view.peers().size()));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static Founding founding(Division own, Optional<View> leader) throws IOException {
    return new Founding(
        own.getMemberId().getGroupId().getUuid(),
        ((TermStateMachine) own.getStateMachine()).hasMachines(),
        leader.isPresent() || own.getInfo().getLeaderId() != null,
        own.getRaftConf().getCurrentPeers().size());
  }
}
