package vmft.control;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import vmft.core.TimeLimit;
import vmft.host.decisions.Advice;
import vmft.host.decisions.Identity;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records;
import vmft.host.records.Records.Write;
import vmft.tas.Reached;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.TestAndSet.Winner;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.LinkProbe;
import vmft.tas.raft.RaftTestAndSet;
import vmft.tls.Hosts;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;

/** Reads and writes the {@link Records} at the arbiter of a list of hosts. Thread-safe. */
public final class Registry implements AutoCloseable {
  /** A new process on a busy host needs seconds to connect. */
  public static final Duration TIMEOUT = TimeLimit.ofSeconds(20);

  /** A host answers in milliseconds, unless it is very busy. */
  private static final Duration VOTE = TimeLimit.ofSeconds(3);

  /**
   * The pause after each change. Each machine adds a millisecond, because its reader looks at all.
   */
  private static final long CHANGE_MILLIS = 100;

  /** Limits the wait for a change at a leader that has vanished. */
  public static final Duration LONGEST_WATCH = Duration.ofSeconds(10);

  private final TlsSettings tls;
  private final Records records;
  private final RaftTestAndSet arbiter;
  private final LinkProbe probe;

  /** A cache of blueprints by their digest. They never change, and each takes about a kilobyte. */
  private final Map<String, Blueprint> blueprints;

  private final boolean ownsConnections;

  private volatile Hosts hosts;

  /** The number of machines at the last read of all records. */
  private volatile int machines;

  public Registry(Hosts hosts, TlsSettings tls) {
    this.hosts = hosts;
    this.tls = tls;
    this.records = new Records(hosts);
    this.arbiter = new RaftTestAndSet(ArbiterGroup.of(hosts), tls);
    this.probe = new LinkProbe(tls, VOTE);
    this.blueprints = new ConcurrentHashMap<>();
    this.ownsConnections = true;
    arbiter.keepTerms(false);
  }

  private Registry(Registry owner) {
    hosts = owner.hosts;
    tls = owner.tls;
    records = owner.records;
    arbiter = owner.arbiter;
    probe = owner.probe;
    blueprints = owner.blueprints;
    ownsConnections = false;
  }

  /**
   * Returns a registry on the same connections, for a caller that runs no replica. Closing it
   * leaves them open.
   */
  public Registry lend() {
    return new Registry(this);
  }

  /**
   * Says whether a replica runs that writes its records here; see {@link RaftTestAndSet#keepTerms}.
   */
  public void keepTerms(boolean keeps) {
    arbiter.keepTerms(keeps);
  }

  /** The list of hosts as of the last read. */
  public Hosts hosts() {
    return hosts;
  }

  /** Returns the TLS settings for the arbiter, and for the replicas of these hosts. */
  public TlsSettings tls() {
    return tls;
  }

  public Records records() {
    return records;
  }

  /**
   * Reads all hosts and machines.
   *
   * @throws IOException with one line if no majority of the hosts answers
   */
  public Fleet read() throws IOException {
    return read(TIMEOUT);
  }

  /** Reads all records within a timeout, for callers that can do without the answer. */
  public Fleet read(Duration timeout) throws IOException {
    Fleet all = fleet(read(Records.EVERYTHING, timeout));
    machines = all.machines().size();
    return all;
  }

  /**
   * Waits until {@link #read()} would find a new record; see {@link RaftTestAndSet#awaitChange}.
   */
  public boolean awaitChange(Duration most) throws InterruptedException {
    return arbiter.awaitChange(Records.EVERYTHING.from(), Records.EVERYTHING.end(), most);
  }

  /**
   * Calls a reader whenever {@link #read()} may find a new record, until an interrupt.
   *
   * @param calm is called after each {@link #LONGEST_WATCH} without one
   */
  public void followChanges(Runnable reader, Runnable calm) {
    try {
      while (true) {
        if (awaitChange(LONGEST_WATCH)) {

          reader.run();
          TimeUnit.MILLISECONDS.sleep(CHANGE_MILLIS + machines);
        } else {
          calm.run();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Reads all hosts and one machine; otherwise like {@link #read()}. */
  public Fleet read(String machine) throws IOException {
    List<Winner> found = new ArrayList<>(read(Records.HOSTS));
    found.addAll(read(Records.of(machine)));
    return fleet(found);
  }

  /** The record of one machine; otherwise like {@link #read()}. */
  public MachineRecord readMachine(String name) throws IOException {
    return read(name).machine(name);
  }

  /**
   * The hosts whose part of the arbiter runs. Each has to answer itself, because a new leader takes
   * every record for fresh. A new host has no record yet.
   */
  public Set<String> voting(Fleet fleet) {
    return arbiter.answering(
        fleet.hosts().stream()
            .filter(host -> host.facts().isEmpty() || host.votes())
            .map(HostRecord::name)
            .collect(Collectors.toSet()),
        VOTE);
  }

  /** See {@link LinkProbe}. */
  public boolean reaches(String host) {
    return probe.reaches(ArbiterGroup.of(hosts), host);
  }

  /** See {@link RaftTestAndSet#callBack}. The hosts of one computer need not ask. */
  public List<Reached> callBack() {
    return hosts.localFolder().isPresent() ? List.of() : arbiter.callBack(hosts.self());
  }

  /** What the other hosts take this computer for now. */
  public Identity identity() {
    return Identity.UNCONFIRMED.after(callBack());
  }

  /** Reads records without interpreting them; otherwise like {@link #read()}. */
  public List<Winner> read(Records.Range keys) throws IOException {
    return read(keys, TIMEOUT);
  }

  List<Winner> read(Records.Range keys, Duration timeout) throws IOException {
    return await(arbiter.winners(keys.from(), keys.end(), timeout)).orElseThrow(this::unanswered);
  }

  private Fleet fleet(List<Winner> found) throws IOException {
    for (String digest : Records.digests(found)) {
      if (!blueprints.containsKey(digest)) {
        Records.blueprint(digest, read(Records.partsOf(digest)))
            .ifPresent(blueprint -> blueprints.put(digest, blueprint));
      }
    }
    refreshHosts();
    return records.fleet(found, hosts.members(), blueprints);
  }

  private void refreshHosts() {
    try {
      hosts =
          tls.hostsFolder()
              .flatMap(Hosts::read)
              .filter(listed -> listed.cluster().equals(hosts.cluster()))
              .orElse(hosts);
    } catch (TlsException e) {
      // the operator may be copying the list right now
    }
  }

  /**
   * Makes a claim once.
   *
   * @return {@code LOST} also if its conditions do not hold
   */
  public Verdict attempt(Write write, Duration timeout) {
    return arbiter
        .commit(write.transaction(), timeout)
        .toCompletableFuture()
        .join(); // the verdict comes soon after the timeout at the latest
  }

  /**
   * Makes a claim.
   *
   * @return false if another host was first, or a condition does not hold
   * @throws IOException with one line if no majority answers; the claim may still take effect
   */
  public boolean write(Write write) throws IOException {
    Verdict verdict = attempt(write, TIMEOUT);
    if (verdict == Verdict.UNKNOWN) {
      throw unanswered();
    }
    return verdict == Verdict.WON;
  }

  /** Stores a blueprint, so that a description can name it. */
  public void store(Blueprint blueprint) throws IOException {
    for (Write part : records.parts(blueprint)) {
      if (!write(part)) {
        throw new IOException(
            "the arbiter has another text under the key " + part.term().machine());
      }
    }
  }

  private static <T> T await(CompletionStage<T> answer) throws InterruptedIOException {
    try {
      return answer.toCompletableFuture().get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while asking the arbiter");
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** The hosts of one computer run, or a command would not ask them. They share their disk. */
  private IOException unanswered() {
    return hosts
        .localFolder()
        .map(it ->
            new IOException(
                "the hosts on this computer do not answer. Their disk has %d MiB left; if that is little, make room for %s"
                    .formatted(it.toFile().getUsableSpace() >> 20, it.getParent())))
        .orElseGet(() -> new IOException(noMajority(listening())));
  }

  /** The hosts whose part of the arbiter accepts connections. Takes up to a few seconds. */
  public Set<String> listening() {
    return LinkProbe.listening(ArbiterGroup.of(hosts));
  }

  /** See {@link Advice#noMajority}. */
  public String noMajority(Set<String> listening) {
    return Advice.noMajority(hosts.members().stream().map(Hosts.Host::name).toList(), listening);
  }

  public static IOException noMajority() {
    return new IOException(Advice.NO_MAJORITY);
  }

  @Override
  public void close() {
    if (ownsConnections) {
      arbiter.close();
      probe.close();
    }
  }
}
