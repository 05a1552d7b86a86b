package vmft.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Health;
import vmft.host.decisions.Health.Level;
import vmft.host.records.ArchivePlan;
import vmft.host.records.ArchiveRun;
import vmft.host.records.Archiving;
import vmft.host.records.Description;
import vmft.host.records.Finding;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.host.records.Situation;
import vmft.protocol.ReplicaState;
import vmft.watch.MachineEvent.Kind;
import vmft.watch.WatchPages.Page;

/** What monitoring learns about a machine that the arbiter knows. */
class ListedMachineTest {
  private static final Votes ALL = new Votes(true, 3, 3, List.of());
  private static final Votes NO_MAJORITY = new Votes(false, 0, 3, List.of());
  private static final Holder.Running ON_A = Holder.running("one", "a", Optional.empty(), true);

  private final MachineHistory history = new MachineHistory("kv-1");
  private Optional<Archiving> archiving = Optional.empty();

  @Test
  void healthFailsWithoutAMajorityAlsoIfNoMachineIsKnown() {
    Page page = WatchPages.at("/health", List.of(), Optional.of(NO_MAJORITY), Optional.empty());

    assertThat(page.status()).startsWith("503 ");
    assertThat(page.text()).contains("UNKNOWN", "no majority");
    update(Level.PROTECTED, ON_A);
    assertThat(page("/health", ALL).status()).startsWith("200 ");
    assertThat(page("/health", NO_MAJORITY).status()).startsWith("503 ");
  }

  @Test
  void machineThatPowersOffRaisesAnAlarmAndOneThatIsStoppedEndsIt() {
    update(Level.PROTECTED, ON_A);

    assertThat(update(Level.OFF, new Holder.Off(List.of()))).containsExactly(Kind.OFF);
    assertThat(page("/health", ALL).status()).startsWith("503 ");
    assertThat(update(Level.STOPPED, new Holder.Off(List.of()))).containsExactly(Kind.STOPPED);
    assertThat(page("/health", ALL).status()).startsWith("200 ");
  }

  @Test
  void failedArchiveRaisesAnEventAndAMetricUntilTheNextOne() {
    update(Level.PROTECTED, ON_A);
    ArchivePlan plan = new ArchivePlan(1, "id", "", "", 0, 60, 1, "/share");
    archiving = Optional.of(new Archiving(plan, ArchiveRun.NONE.ended(0, 0, "it is full")));
    assertThat(update(Level.PROTECTED, ON_A)).containsExactly(Kind.UNARCHIVED);
    assertThat(page("/metrics", ALL).text()).contains("vmft_archive_alarm{machine=\"kv-1\"} 1.0");

    archiving = Optional.of(new Archiving(plan, ArchiveRun.NONE.ended(0, 7, "")));
    assertThat(update(Level.PROTECTED, ON_A)).containsExactly(Kind.ARCHIVED);
    assertThat(page("/metrics", ALL).text())
        .contains("vmft_archive_timestamp_seconds{machine=\"kv-1\"} 7.0");
  }

  @Test
  void restartIsToldFromATakeover() {
    update(Level.NOT_PROTECTED, ON_A);

    assertThat(update(Level.NOT_PROTECTED, Holder.running("two", "b", Optional.empty(), false)))
        .containsExactly(Kind.MOVED);
    assertThat(update(Level.NOT_PROTECTED, Holder.running("three", "c", Optional.empty(), true)))
        .containsExactly(Kind.RESTARTED);
  }

  @Test
  void metricsShowClientsThatWaitAndHostsThatDoNotVote() {
    update(Level.PAUSED, ON_A);

    assertThat(page("/metrics", new Votes(true, 2, 3, List.of())).text().lines())
        .contains(
            "vmft_clients_wait{machine=\"kv-1\"} 1.0", "vmft_voting_hosts 2.0", "vmft_hosts 3.0");
  }

  @Test
  void eachRepairIsOneEventAndCountsForItsHost() {
    Finding old = new Finding(5, "kv", Finding.Kind.REPAIRED, "3 blocks", 3);
    Finding fresh = new Finding(20, "kv", Finding.Kind.REPAIRED, "a file", 1);
    Finding lost = new Finding(30, "kv", Finding.Kind.DAMAGED, "a block", 1);
    update(Level.PROTECTED, ON_A);

    assertThat(history.onFindings("b", List.of(old, fresh), 10))
        .containsExactly(new MachineEvent(20, Kind.REPAIRED, "kv-1", "kv: b has repaired a file."));
    assertThat(history.onFindings("b", List.of(old, fresh, lost), 10))
        .extracting(MachineEvent::kind)
        .containsExactly(Kind.DAMAGED);
    assertThat(page("/metrics", ALL).text().lines())
        .contains(
            "vmft_repairs_total{host=\"b\",machine=\"kv-1\"} 4.0",
            "vmft_damaged_blocks{machine=\"kv-1\"} 0.0");
  }

  private List<Kind> update(Level level, Holder holder) {
    Checkup checkup =
        new Checkup(
            MachineRecord.unclaimed(
                    "kv",
                    archiving.map(_ ->
                        new Description(
                            1, Description.Wanted.RUNNING, true, Situation.blueprint(Map.of()))))
                .claimed(1, holder),
            new Health(level, List.of()),
            Optional.of(Reports.replica("a:7200", ReplicaState.PRIMARY, 1))
                .filter(it -> holder instanceof Holder.Running),
            Map.of(),
            Set.of(),
            archiving);
    return history.update(checkup, true, 0).stream().map(MachineEvent::kind).toList();
  }

  private Page page(String path, Votes votes) {
    return WatchPages.at(path, List.of(history), Optional.of(votes), Optional.empty());
  }
}
