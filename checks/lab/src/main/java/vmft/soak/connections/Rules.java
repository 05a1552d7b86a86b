package vmft.soak.connections;

import static vmft.soak.connections.Rules.Timing.BRIEF;
import static vmft.soak.connections.Rules.Timing.CALM;
import static vmft.soak.connections.Rules.Timing.LASTING;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** What a network must do. A rule belongs here only if a plain Linux socket obeys it. */
final class Rules {
  /**
   * The number of connections in a crowd, which is more than Linux tracks by default in a guest of
   * 512 MiB.
   */
  private static final int CROWD = 6_000;

  private static final Duration READER_PAUSE = Duration.ofSeconds(70);

  /** When a rule runs. */
  enum Timing {
    /** The rule runs once in the calm phase, and then into each outage. */
    BRIEF,
    /**
     * The rule applies only in the calm phase, because an outage may cost a reset or the first
     * packets of a connection.
     */
    CALM,
    /** The rule runs once in each phase, from its start. */
    LASTING,
    /** Last in the calm phase, one at a time: an overflowing table would fail other rules. */
    CROWD
  }

  /** Traffic that throws if the rule is broken. */
  interface Traffic {
    void run(Client client) throws IOException, InterruptedException;
  }

  /** Traffic on one connection, whichever end has opened it. It throws if the rule is broken. */
  private interface Dialogue {
    void run(Client client, Conversation server) throws IOException, InterruptedException;
  }

  record Rule(String claim, Timing timing, Traffic traffic) {}

  private final List<Rule> rules = new ArrayList<>();
  private final Target target;
  private final Suite.Plan plan;

  private Rules(Target target, Suite.Plan plan) {
    this.target = target;
    this.plan = plan;
  }

  static List<Rule> of(Target target, Suite.Plan plan) {
    Rules all = new Rules(target, plan);
    all.streams();
    all.steadyStreams();
    all.silences();
    all.crowds();
    all.addresses();
    all.datagrams();
    all.names();
    return all.rules.stream().filter(it -> it.claim.contains(plan.only())).toList();
  }

  private void streams() {
    inAndOut(BRIEF, "data flows in both directions at once", Streams::bothDirections);
    inAndOut(BRIEF, "a dialogue with pauses arrives whole", Streams::randomDialogue);
    inAndOut(
        BRIEF,
        "the server answers after the client's half-close",
        (it, server) -> Streams.answerAfterHalfClose(it, server, Duration.ZERO));
    inAndOut(
        BRIEF,
        "the server reads after its own half-close",
        (it, server) -> Streams.uploadAfterHalfClose(it, server, Duration.ZERO));
    inAndOut(CALM, "the client's reset arrives as a reset", Streams::resetByClient);
    inAndOut(CALM, "the server's reset arrives as a reset", Streams::resetByServer);
    add(BRIEF, "a closed port refuses the server", Streams::refusal);
    add(BRIEF, "a consumer confirms messages while more arrive", Streams::consumer);
  }

  private void steadyStreams() {
    add(LASTING, "a steady download continues", it -> SteadyStreams.download(it, it.connect()));
    add(LASTING, "a steady upload continues", it -> SteadyStreams.upload(it, it.connect()));
    add(
        LASTING,
        "a steady subscription continues (outgoing)",
        it -> SteadyStreams.subscription(it, it.accept()));
    if (target.kind() == Target.Kind.LINUX) {
      add(LASTING, "a steady ssh session continues", SteadyStreams::ssh);
    }
  }

  private void silences() {
    Duration silence = plan.silence();
    Duration pause = Collections.min(List.of(silence, READER_PAUSE));
    add(LASTING, "a paused download resumes at once", it -> Streams.pausedDownloads(it, pause));
    add(LASTING, "an upload waits for a closed window", it -> Streams.pausedUpload(it, pause));
    inAndOut(
        LASTING,
        "the server speaks after a silence",
        (it, server) -> Streams.lateNews(it, server, silence));
    inAndOut(
        LASTING,
        "a late answer follows a half-close",
        (it, server) -> Streams.answerAfterHalfClose(it, server, silence));
    inAndOut(
        LASTING,
        "a late upload follows a half-close",
        (it, server) -> Streams.uploadAfterHalfClose(it, server, silence));
    add(
        LASTING,
        "a datagram after a silence arrives, and in no TCP stream",
        it -> Datagrams.afterSilence(it, silence));
  }

  private void crowds() {
    add(BRIEF, "100 short connections are answered", it -> Crowds.shortConnections(it, 100));
    add(
        LASTING,
        "100 idle connections outlast a silence",
        it ->
            Crowds.idleConnections(
                it,
                100,
                () -> {
                  Thread.sleep(plan.silence().toMillis());
                  it.phase.awaitEnd();
                }));
    // Only Compose has a table inside the machine.
    if (!plan.quick() || !target.isMachine() || target.kind() == Target.Kind.COMPOSE) {
      add(
          Timing.CROWD,
          "6,000 idle connections stay open",
          it -> Crowds.idleConnections(it, CROWD, () -> {}));
      add(
          Timing.CROWD,
          "6,000 short connections are answered",
          it -> Crowds.shortConnections(it, CROWD));
    }
  }

  private void addresses() {
    for (String from : List.of(Site.CLIENT, Site.CLOUD_CLIENT)) {
      add(
          BRIEF,
          "a client from " + from + " keeps its address",
          it -> Streams.keepsAddress(it, from));
    }
    String ipv4 = target.hasOwnAddress() ? target.ipv4() : "127.0.0.1";
    String ipv6 = target.hasOwnAddress() ? target.ipv6() : "::1";
    add(CALM, "consumers on the hosts confirm messages", it -> Streams.consumersOnHosts(it, ipv4));
    add(CALM, "consumers on the hosts use IPv6", it -> Streams.consumersOnHosts(it, ipv6));
    add(
        BRIEF,
        "an IPv6 client exchanges data",
        it -> Streams.bothDirections(it, it.connect(null, target.ipv6(), target.port())));
    add(BRIEF, "an IPv6 client's datagrams return", it -> Datagrams.echoes(it, target.ipv6()));
  }

  private void datagrams() {
    add(BRIEF, "datagrams of 0 to 65,507 bytes return", it -> Datagrams.echoes(it, target.ipv4()));
    add(BRIEF, "datagrams of 0 to 65,507 bytes return (outgoing)", Datagrams::ownDatagrams);
    add(
        BRIEF,
        "large UDP answers arrive whole",
        it -> Datagrams.answers(it, target.port(), 1472, 1473, 4000, 60_000));
    add(BRIEF, "a UDP port below 1024 answers", it -> Datagrams.answers(it, target.lowPort(), 100));
  }

  private void names() {
    add(BRIEF, "a name resolves", it -> Datagrams.lookUp(it, NameServer.Name.SMALL));
    add(BRIEF, "an unknown name is reported", it -> Datagrams.lookUp(it, NameServer.Name.UNKNOWN));
    add(
        BRIEF,
        "a name with a large answer resolves over TCP",
        it -> Datagrams.lookUp(it, NameServer.Name.LARGE));
    add(
        BRIEF,
        "a name resolves while the first name server is down",
        it -> Datagrams.lookUp(it, NameServer.Name.SECOND));
  }

  private void inAndOut(Timing timing, String claim, Dialogue dialogue) {
    add(timing, claim, it -> dialogue.run(it, it.connect()));
    add(timing, claim + " (outgoing)", it -> dialogue.run(it, it.accept()));
  }

  private void add(Timing timing, String claim, Traffic traffic) {
    rules.add(new Rule(claim, timing, traffic));
  }
}
