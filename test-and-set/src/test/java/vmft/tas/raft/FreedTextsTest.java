package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.tas.TestAndSet.Verdict.LOST;
import static vmft.tas.TestAndSet.Verdict.WON;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.FreePorts;
import vmft.core.Term;
import vmft.tas.TestAndSet.Claim;
import vmft.tas.Texts;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.tas.raft.RaftSettings.LogLimits;
import vmft.testing.Wait;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;

/** The arbiter frees blueprints, and no description ever names a missing one. */
class FreedTextsTest {
  private static final Duration GRACE = Duration.ofMinutes(10);

  private final AtomicLong clock = new AtomicLong();
  private final TermTable table = new TermTable(clock::get);

  /** One for each character. */
  private static List<Claim> parts(String text) {
    return Stream.iterate(0, at -> at < text.length(), at -> at + 1)
        .map(at ->
            new Claim(new Term(Texts.from(Texts.digest(text)) + at, 1), text.substring(at, at + 1)))
        .toList();
  }

  private static Claim description(long version, String text) {
    return new Claim(new Term("m+want", version), "running;blueprint=" + Texts.digest(text));
  }

  private void apply(Claim claim) {
    assertThat(table.claim(claim.term(), claim.claimant())).isEqualTo(WON);
  }

  private void describe(long version, String text) {
    parts(text).forEach(this::apply);
    assertThat(table.admitsText(description(version, text))).isTrue();
    apply(description(version, text));
  }

  private void sweepAfterGrace() {
    clock.addAndGet(GRACE.toNanos());
    table.free(table.condemn(GRACE).digests());
  }

  @Test
  void endlessUpdatesNeverFillTheTable() {
    for (int version = 1; version <= TermTable.MAX_MACHINES / 4; version++) {
      describe(version, "%05d".formatted(version));
      sweepAfterGrace();
    }

    assertThat(table.wonClaims()).hasSize(1 + 5);
    assertThat(table.claim(new Term("m+want", 1), description(1, "00001").claimant()))
        .isEqualTo(LOST);
  }

  @Test
  void graceBeginsWhenATextIsStoredOrReplaced() {
    describe(1, "old");
    clock.addAndGet(GRACE.toNanos());
    describe(2, "new");
    parts("next").forEach(this::apply);

    clock.addAndGet(GRACE.toNanos() - 1);
    assertThat(table.unusedTexts(GRACE)).isEmpty();
    clock.incrementAndGet();
    assertThat(table.unusedTexts(GRACE))
        .containsExactlyInAnyOrder(Texts.digest("old"), Texts.digest("next"));
  }

  @Test
  void lateDescriptionMustStoreItsWholeTextAgain() {
    List<Claim> parts = parts("abc");
    parts.subList(0, 2).forEach(this::apply);
    sweepAfterGrace();
    apply(parts.get(0));
    apply(parts.get(2));

    assertThat(table.admitsText(description(1, "abc"))).isFalse();
    describe(1, "abc");
  }

  @Test
  void descriptionCannotFollowTheEntryThatFreesItsText() {
    parts("abc").forEach(this::apply);
    clock.addAndGet(GRACE.toNanos());
    assertThat(table.condemn(GRACE).digests()).containsExactly(Texts.digest("abc"));
    parts("abc").forEach(this::apply);

    assertThat(table.admitsText(description(1, "abc"))).isFalse();
    table.onNewLeader();
    assertThat(table.admitsText(description(1, "abc"))).isTrue();
  }

  @Test
  void textStaysIfADescriptionPrecedesThatEntry() {
    describe(1, "abc");
    table.free(List.of(Texts.digest("abc")));

    assertThat(table.wonClaims()).containsAll(parts("abc"));
  }

  @Test
  void clientsCannotFree() throws MalformedCommandException {
    Command free = new Command.Free(List.of(Texts.digest("abc")));

    assertThat(Command.decode(free.encode())).isEqualTo(free);
    assertThatThrownBy(() -> Command.decodeRequest(free.encodeRequest()))
        .hasMessage("only the leader frees texts");
  }

  @Test
  @Timeout(120)
  void runningClusterFreesTextsAndTakesASnapshot(@TempDir Path folder) throws Exception {
    Hosts hosts = Hosts.create("a", List.of(new Host("a", "127.0.0.1:" + FreePorts.next())));
    hosts.write(folder);
    ArbiterGroup cluster = ArbiterGroup.of(hosts);
    TlsSettings tls = TlsSettings.betweenHosts(folder);
    LogLimits limits = new LogLimits(1024, 1 << 20, Duration.ofSeconds(1));
    Path data = folder.resolve("data");
    try (ArbiterServer server =
            new ArbiterServer(
                cluster,
                tls,
                "a",
                data,
                limits,
                Duration.ZERO,
                () -> true,
                it -> {},
                it -> {},
                new RatisInternals());
        RaftTestAndSet client = new RaftTestAndSet(cluster, tls)) {
      assertThat(server.awaitReady(Duration.ofSeconds(60))).isTrue();
      describe(client, 1, "o");
      describe(client, 2, "n");

      List<Claim> left = List.of(description(2, "n"), parts("n").get(0));
      Wait.until(() -> isInSnapshot(left, data));
      Claim late = description(3, "o");
      assertThat(Claims.claim(client, late.term(), late.claimant())).isEqualTo(LOST);
      describe(client, 3, "o");
    }
  }

  /** Retries as a command does, because the grace is short. */
  private static void describe(RaftTestAndSet client, long version, String text) {
    Claim description = description(version, text);
    do {
      parts(text).forEach(part -> Claims.claim(client, part.term(), part.claimant()));
    } while (Claims.claim(client, description.term(), description.claimant()) != WON);
  }

  private static boolean isInSnapshot(List<Claim> claims, Path data) throws IOException {
    for (File group : data.resolve("raft").toFile().listFiles()) {
      Path snapshots = group.toPath().resolve("sm");
      for (String name : snapshots.toFile().list((in, it) -> it.matches("snapshot[._\\d]+"))) {
        if (TermTable.load(snapshots.resolve(name)).wonClaims().equals(claims)) {
          return true;
        }
      }
    }
    return false;
  }
}
