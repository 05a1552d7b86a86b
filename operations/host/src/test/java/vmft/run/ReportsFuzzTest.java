package vmft.run;

import static vmft.testing.Fuzzing.accepts;
import static vmft.testing.Fuzzing.check;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import vmft.channel.HostAndPort;
import vmft.control.GuestDeath;
import vmft.control.MachineReport;
import vmft.control.ReplicaReport;
import vmft.event.Event;
import vmft.host.records.Blueprint;
import vmft.host.records.Setting;
import vmft.json.Json;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.replica.Milestone;
import vmft.replica.ReplicaStatus;
import vmft.testing.FuzzTarget;
import vmft.testing.Fuzzing;
import vmft.testing.Seed;
import vmft.testing.Steps;
import vmft.watch.MachineHistory;
import vmft.watch.WatchPages;

/** The JSON of other hosts: a series of reports as the watch shows it, events, and blueprints. */
final class ReportsFuzzTest implements FuzzTarget {
  private static final HostAndPort REPLICA = new HostAndPort("a", 7200);

  @Test
  void survivesDamagedSequences() throws Exception {
    Fuzzing.briefly(this, 300);
  }

  @Override
  public List<String> aims() {
    return List.of(
        "vmft.control.MachineReport",
        "vmft.control.ReplicaReport",
        "vmft.watch.MachineHistory",
        "vmft.watch.LivePicture",
        "vmft.watch.Metrics",
        "vmft.watch.WatchPages",
        "vmft.event.Event",
        "vmft.host.records.Blueprint",
        "vmft.host.records.VolumeSetting");
  }

  @Override
  public List<byte[]> seeds() {
    Seed series = new Seed().pick(0).text(report("a:1", ReplicaState.PRIMARY, 0));
    series.pick(0).text(report("a:1", ReplicaState.PRIMARY, 2_000_000));
    series.pick(0).text(report("b:1", ReplicaState.UNPROTECTED, 3_000_000));
    Map<Setting, String> settings =
        Map.of(Setting.MEMORY, "64", Setting.VOLUME, "/data:1G", Setting.PUBLISH, "22:22 80:80");
    Blueprint blueprint = new Blueprint("b", List.of("a"), "kernel", settings, settings.keySet());
    return List.of(
        series.build(),
        new Seed().pick(0).text(report("b:1", ReplicaState.BACKUP, 0)).build(),
        new Seed().pick(1).text(Event.ready("listening", 7).toJson()).build(),
        new Seed().pick(2).text(Json.line(blueprint)).build());
  }

  private static String report(String address, ReplicaState state, long atMicros) {
    ReplicaStatus status =
        new ReplicaStatus(
            state,
            "reason",
            null,
            state != ReplicaState.UNPROTECTED,
            atMicros,
            new ReplicaStatus.Pace(1, 2, 1, 3),
            new ReplicaStatus.Log(4, 5, 6),
            new ReplicaStatus.Pending(7, 8, 9),
            ReplicaStatus.Work.NONE,
            "m",
            1,
            false,
            null,
            null,
            ReplicaStatus.Tolerance.NONE,
            Roster.UNKNOWN);
    List<Event> takeover =
        Stream.of(Milestone.Kind.values())
            .limit(3)
            .map(kind -> Event.named(kind.name(), "detail"))
            .toList();
    return Json.line(
            new ReplicaReport(
                null,
                atMicros,
                "m",
                1,
                address,
                "c:1",
                null,
                false,
                0,
                takeover,
                status,
                null,
                null,
                null,
                List.of("a warning"),
                new GuestDeath(atMicros, "a cause", List.of("a line"), 1, true, false, "a sequel"),
                0))
        .replaceAll("\\d{16}", "1000"); // events carry the present time
  }

  @Override
  public void run(Steps steps) throws Exception {
    MachineHistory history = new MachineHistory("m");
    while (steps.next()) {
      switch (steps.pick(3)) {
        case 0 -> {
          List<ReplicaReport> reports = new ArrayList<>();
          accepts(
              IOException.class, () -> reports.add(OfferedMachine.report(REPLICA, steps.text())));
          MachineReport.of(reports).forEach(report -> show(history, report));
        }
        case 1 ->
            Event.parse(steps.text())
                .ifPresent(event -> check(!event.toString().isEmpty(), "event has no text"));
        default -> Blueprint.parse(steps.text()).ifPresent(ReportsFuzzTest::use);
      }
    }
  }

  private static void show(MachineHistory history, MachineReport report) {
    history.update(report, 0);
    for (String path : List.of("/data", "/health", "/metrics")) {
      check(
          !WatchPages.at(path, List.of(history), Optional.empty(), Optional.empty())
              .text()
              .isEmpty(),
          "%s is empty",
          path);
    }
  }

  private static void use(Blueprint blueprint) {
    Blueprint again = Blueprint.parse(Json.line(blueprint)).orElseThrow();
    check(again.equals(blueprint) && again.storage() == blueprint.storage(), "blueprint changes");
  }
}
