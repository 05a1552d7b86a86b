package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.cluster.HostGroup.PATIENCE;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.HostGroup;
import vmft.cluster.Programs;
import vmft.cluster.VmftProcess;
import vmft.core.FreePorts;
import vmft.core.Subprocess;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;

/** A copy of the host that runs a durable machine boots under another address. */
@Tag("end-to-end")
class ClonedHostTest {
  private static final String CLONE = "clone";
  private static final String TWICE = "host a exists twice";

  @TempDir private Path folder;

  @Test
  void cloneStartsNothingUntilItReplacesItsHost() throws Exception {
    try (HostGroup hosts = new HostGroup(folder, HostGroup.Site.LOOPBACK_WITH_TLS)) {
      hosts.startAll("--no-standby");
      hosts.up("a", List.of("kv", "--durable"));
      hosts.type("b", "unprotect", "kv");
      MachineRecord before =
          hosts
              .awaitFleet("kv kept its backup", it -> it.machine("kv").backup().isEmpty())
              .machine("kv");
      assertThat(before.holder().host()).isEqualTo("a");
      hosts.freeze("a");
      Programs.run("cp", "-a", hosts.home("a").toString(), hosts.home(CLONE).toString());
      for (ProcessHandle frozen : hosts.process("a", "host").tree()) {
        Programs.run("sh", "-c", "kill -CONT " + frozen.pid());
      }
      giveNewAddress(hosts.home(CLONE));

      try (VmftProcess clone = hosts.start(CLONE, List.of("host"))) {
        assertThat(clone.await(it -> String.valueOf(it.detail()).contains(TWICE), PATIENCE))
            .isPresent();
        assertThat(hosts.type(CLONE, "status")).contains(TWICE, "This clone starts nothing");
        assertThat(hosts.type("b", "status")).contains(TWICE).doesNotContain("host remove");
        for (List<String> command :
            List.of(List.of("stop", "kv"), List.of("host", "remove", "b"))) {
          Subprocess.Outcome typed = Programs.attempt(hosts.command(CLONE, command));
          assertThat(typed.exitCode()).as(typed.text()).isEqualTo(2);
          assertThat(typed.text()).contains(TWICE);
        }
        Fleet after = hosts.awaitFleet("the hosts did not vote", ClonedHostTest::allVote);
        assertThat(after.machine("kv").term()).isEqualTo(before.term());
        assertThat(after.machine("kv").holder()).isEqualTo(before.holder());
      }

      hosts.cutPower("a"); // it returns as a witness, so that its new record differs
      try (VmftProcess moved = hosts.start(CLONE, List.of("host", "--witness"))) {
        moved.awaitReady(PATIENCE);
        hosts.awaitFleet(
            "a did not return",
            it -> allVote(it) && it.host("a").flatMap(HostRecord::facts).orElseThrow().witness());
        assertThat(hosts.type(CLONE, "status")).doesNotContain(TWICE, "do not reach");
      }
    }
  }

  private static void giveNewAddress(Path home) throws Exception {
    Hosts list = Hosts.read(home).orElseThrow();
    Host moved = new Host("a", "127.0.0.1:" + FreePorts.next());
    list.with("a", list.members().stream().map(it -> it.name().equals("a") ? moved : it).toList())
        .write(home);
  }

  private static boolean allVote(Fleet fleet) {
    return fleet.hosts().stream().allMatch(HostRecord::votes);
  }
}
