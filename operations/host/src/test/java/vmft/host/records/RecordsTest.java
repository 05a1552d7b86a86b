package vmft.host.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import vmft.host.decisions.Health;
import vmft.host.decisions.NextStep;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Records.Write;
import vmft.net.LoopbackPorts;

class RecordsTest {
  @Test
  void claimOfOlderReleaseNamesItsHostAndItsDisk() {
    String id = "7f0c6c1e-3a52-4b57-9d0e-2f6d1c8b9a41";
    Holder holder = new Situation().claimed(id + " b.example:7200").machine().holder();

    assertThat(holder)
        .isEqualTo(
            new Holder.Running(
                id,
                "b",
                Optional.of(Situation.at("b")),
                List.of(new Copy("b", Copy.UNNAMED)),
                false,
                "",
                ""));
  }

  @Test
  void machineThatAnOlderReleaseHasPoweredOffIsNotListed() {
    Situation off = new Situation().claimed("off");

    assertThat(off.machine().state()).isEqualTo(MachineState.UNKNOWN);
    assertThat(off.fleet().names()).isEmpty();
    assertThat(new Holder.Off(List.of()).text()).isEqualTo("off");
  }

  @Test
  void everyClaimSurvivesItsText() {
    Copy copy = new Copy("a", "disk");
    Holder.Running running = Holder.running("r", "a", Optional.of(copy), true);
    for (Holder holder :
        List.of(
            running,
            running.saved(),
            new Holder.Off(List.of(copy)),
            new Holder.Boot("o", 3, List.of(copy)))) {
      assertThat(new Situation().claimed(holder.text()).machine().holder()).isEqualTo(holder);
    }
  }

  @Test
  void backupOfFormerTermHasNoCurrentCopy() {
    Situation later = Situation.protectedWith(Situation.VOLUME).runsOn("a");

    assertThat(later.machine().currentCopies()).containsExactly(new Copy("a", "disk"));
  }

  @Test
  void hostileTextsCauseNoExceptionAndReachNoTerminal() {
    for (String text :
        List.of(
            " ",
            ";",
            ";=;==",
            "new;version=99999999999999999999",
            "new;version=-1",
            "saved",
            "saved;copies=,/,//",
            "r [:1",
            "r a:99999",
            "r \033[2J:1",
            "r;host=\033[2J\n a:1",
            "running;blueprint=none",
            "host;free=x;gateway=:")) {
      Situation hostile = Situation.protectedWith(Situation.VOLUME).claimed(text);
      MachineRecord seen = hostile.machine();
      Write backup =
          hostile.records.backup(
              Situation.NAME,
              seen.term(),
              new BackupRecord("", Optional.empty(), Optional.empty()));
      hostile.write(new Write(backup.term(), text, List.of()));
      Write host = hostile.records.host(hostile.fleet().hosts().get(0), HostFacts.parse(""));
      hostile.write(new Write(host.term(), text, List.of())).passes(60);
      Health.Evidence nothing =
          new Health.Evidence(hostile.fleet(), true, Set.of(), Optional.empty(), Map.of());

      assertThat(hostile.step(new Inventory("c", Set.of(), Optional.empty(), true)))
          .isInstanceOf(NextStep.Wait.class);
      assertThat(Health.of(hostile.machine(), nothing).sentence("bank", ""))
          .doesNotContainPattern("\\p{Cntrl}");

      Write want =
          hostile.records.describe(
              seen, seen.description().orElseThrow().changed(Wanted.STOPPED), Reliance.NOTHING);
      assertThat(hostile.write(new Write(want.term(), text, List.of())).machine().description())
          .isEmpty();
    }
  }

  @Test
  void recordsOfOtherHostsAreLeftOut() {
    Situation own = new Situation();
    own.write(new Situation().records.claim(own.machine(), "r a:1", Reliance.NOTHING));

    assertThat(own.fleet().machines()).isEmpty();
  }

  @Test
  void damagedOrDangerousBlueprintIsNone() {
    String json =
        "{\"life\":\"%s\",\"formerLives\":[],\"files\":\"\",\"settings\":{%s},\"chosen\":[]}";

    assertThat(Blueprint.parse(json.formatted("a1", ""))).isPresent();
    assertThat(Blueprint.parse(json.formatted("../..", ""))).isEmpty();
    assertThat(Blueprint.parse(json.formatted("a1", "\"MEMORY\":\"much\""))).isEmpty();
    assertThat(Blueprint.parse(json.formatted("a1", "\"FUTURE\":\"1\""))).isEmpty();
    assertThat(Blueprint.parse("{}")).isEmpty();
    assertThat(Records.blueprint("00", List.of())).isEmpty();
  }

  @Test
  void recordsDecodeIntoEachState() {
    Situation hosts = new Situation();
    assertState(hosts, MachineState.UNKNOWN);
    assertState(new Situation().runsOn("a"), MachineState.UNDESCRIBED);
    assertState(hosts.described(Situation.NAME, Situation.VOLUME), MachineState.UNCLAIMED);
    assertState(hosts.claimed("new;version=2;by=up"), MachineState.OFF);
    assertState(hosts.wanted(Description.Wanted.RUNNING), MachineState.BOOTING);
    assertState(hosts.runsOn("a").passes(14), MachineState.RUNNING);
    assertState(hosts.passes(1), MachineState.LOST);
    assertState(hosts.claimed("saved;replica=ra;host=a"), MachineState.SAVED);
    Description replacing =
        new Description(
            3,
            Description.Wanted.RUNNING,
            true,
            Situation.blueprint(Situation.VOLUME),
            true,
            Optional.empty(),
            0,
            2,
            LoopbackPorts.NONE);
    hosts.write(hosts.records.describe(hosts.machine(), replacing, Records.Reliance.NOTHING));
    assertState(hosts.claimed("off"), MachineState.REPLACING);
    assertState(hosts.wanted(Description.Wanted.REMOVED), MachineState.REMOVED);
  }

  private static void assertState(Situation hosts, MachineState expected) {
    assertThat(hosts.machine().state()).isEqualTo(expected);
  }
}
