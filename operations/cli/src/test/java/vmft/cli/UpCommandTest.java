package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.control.ControlSocket;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.run.OfferedMachine;
import vmft.setup.TestGuests;
import vmft.store.SnapshotFile;
import vmft.testing.Wait;
import vmft.tls.TlsSettings;

/** The same command on all hosts, whatever happens to them. */
@Timeout(3600)
@Tag("end-to-end")
final class UpCommandTest {
  private static final String[] NAMES = {"a", "b", "c", "d", "e"};

  /** {@code -Dvmft.rounds=200} searches longer. */
  private static final int ROUNDS = Integer.getInteger("vmft.rounds", 1);

  @TempDir private Path folder;

  @Test
  void fiveHostsThatStartAtOnceAgreeAndSparesReplaceTheDead() throws Exception {
    try (TestHosts hosts = new TestHosts(folder, NAMES)) {
      for (String name : NAMES) {
        var _ = hosts.startHost(name);
      }
      for (int round = 0; round < ROUNDS; round++) {
        String machine = "idle-" + round;
        Path guest = folder.resolve(machine + ".elf");
        Files.copy(TestGuests.path("idle"), guest);
        Map<String, CompletableFuture<Integer>> running = new HashMap<>();
        for (String name : NAMES) {
          running.put(name, hosts.start(name, command(guest, folder.resolve("console"))));
        }
        awaitProtection(machine);
        if (round == 0) {
          TlsSettings tls = TlsSettings.everywhere(hosts.certs("a"));
          Wait.until(() -> replicasOf(machine).stream().anyMatch(it -> holdsSpare(it, tls)));
        }
        hosts.stop(running.get("a"));
        awaitProtection(machine);
        for (CompletableFuture<Integer> command : new ArrayList<>(running.values())) {
          hosts.stop(command);
        }
      }
    }
  }

  @Test
  void everyHostRecordsAndAStoppedMachineContinuesWithItsMemory() throws Exception {
    try (TestHosts hosts = new TestHosts(folder, "a", "b")) {
      List<CompletableFuture<Integer>> commands = new ArrayList<>();
      for (String host : List.of("a", "b")) {
        var _ = hosts.startHost(host);
        List<String> up =
            new ArrayList<>(command(TestGuests.path("idle"), folder.resolve("console")));
        up.addAll(
            List.of("--name", "traced", "--trace", folder.resolve(host + ".trace").toString()));
        commands.add(hosts.start(host, up));
      }
      awaitProtection("traced");
      String certs = "--certs=" + hosts.certs("b");
      assertThat(TestHosts.run(List.of("up", "traced", "--memory", "8", certs))).isEqualTo(2);
      assertThat(TestHosts.run(List.of("remove", "traced", certs))).isEqualTo(2);
      Path snapshot = folder.resolve("traced.vm");
      assertThat(TestHosts.run(List.of("snapshot", "traced", snapshot.toString(), certs))).isZero();
      long count = SnapshotFile.open(snapshot).at().count();

      assertThat(TestHosts.run(List.of("stop", "traced", certs))).isZero();
      assertThat(TestHosts.output(List.of("status", certs)))
          .contains("traced is STOPPED", "It has 2 copies")
          .doesNotContain("To start one");
      assertThat(TestHosts.run(List.of("up", "traced", "--new", certs)))
          .as("it would lose the memory")
          .isEqualTo(2);
      assertThat(TestHosts.run(List.of("start", "traced", certs))).isZero();
      awaitProtection("traced");
      try (Registry registry = hosts.records()) {
        assertThat(registry.read("traced").machine("traced").wasBooted()).isFalse();
      }
      assertThat(replicasOf("traced")).allMatch(it -> it.status().count() >= count);

      assertThat(TestHosts.run(List.of("stop", "traced", certs))).isZero();
      assertThat(TestHosts.run(List.of("remove", "traced", "--discard", certs))).isZero();
      for (CompletableFuture<Integer> command : commands) {
        assertThat(command.get()).isZero();
      }
      for (String trace : List.of("a.trace", "b.trace", "a.trace.2", "b.trace.2")) {
        assertThat(
                TestHosts.run(
                    List.of(
                        "replay",
                        folder.resolve(trace).toString(),
                        "--image",
                        TestGuests.path("idle").toString())))
            .as(trace)
            .isZero();
      }
    }
  }

  private static List<String> command(Path guest, Path console) {
    return List.of("up", guest.toString(), "--console", console.toString());
  }

  private static boolean holdsSpare(ReplicaReport replica, TlsSettings tls) {
    return replica.status().state().isLive()
        && OfferedMachine.watchProtected(HostAndPort.parse(replica.address()), tls).isPresent();
  }

  /** Waits for one live replica and one backup, and checks that there are never two live ones. */
  private static void awaitProtection(String machine) {
    Wait.until(() -> {
      List<ReplicaReport> replicas = replicasOf(machine);
      assertThat(replicas.stream().filter(it -> it.status().state().isLive()).count())
          .isLessThan(2);
      return replicas.size() == 2
          && replicas.stream().allMatch(replica -> replica.status().isProtected());
    });
  }

  private static List<ReplicaReport> replicasOf(String machine) {
    try {
      return ControlSocket.findReplicas(Duration.ofSeconds(5), silent -> {}).stream()
          .filter(replica -> replica.machine().startsWith(machine + "-"))
          .toList();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
