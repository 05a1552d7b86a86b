package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.Cluster;
import vmft.cluster.VmftProcess;
import vmft.demo.harness.Await;
import vmft.demo.scenario.LocalHosts;
import vmft.event.Event;
import vmft.store.SnapshotFile;

/** A durable machine on three local hosts, with the commands that operators type. */
@Tag("slow")
class DurableTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final List<String> HOSTS = List.of("a", "b", "c");

  @TempDir private Path folder;

  /** Returns what the command has printed. */
  private String type(String host, String... arguments) throws Exception {
    Path home = folder.resolve(host);
    ProcessBuilder command =
        new ProcessBuilder(VmftProcess.commandLine(Cluster.SMALL_JVM, List.of(arguments)));
    command.environment().putAll(Map.of("HOME", home.toString(), "VMFT_CERTS", home.toString()));
    command.environment().keySet().removeAll(List.of("XDG_DATA_HOME", "XDG_CACHE_HOME"));
    Path log = folder.resolve("typed");
    Process process = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(log)).isZero();
      return Files.readString(log);
    } finally {
      process.destroyForcibly();
    }
  }

  private static void powerOn(LocalHosts hosts, List<String> up) throws Exception {
    for (String host : HOSTS) {
      hosts.start(host, List.of("host"));
    }
    hosts.start("a", up);
  }

  private static void awaitNote(VmftProcess up, String text) throws InterruptedException {
    assertThat(up.await(event -> event.detail() != null && event.detail().contains(text), PATIENCE))
        .as(
            () ->
                text
                    + " in "
                    + up.events().stream().map(Event::detail).filter(Objects::nonNull).toList())
        .isPresent();
  }

  private void damageCheckpointsOf(String host) throws IOException {
    try (Stream<Path> files = Files.walk(folder.resolve(host))) {
      for (Path file : files.filter(it -> it.toString().endsWith(".full")).toList()) {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 40] ^= 1;
        Files.write(file, bytes);
      }
    }
  }

  @Test
  void backupsStoreServesWhenThePrimarysIsDamagedAndKeepsThePast() throws Exception {
    List<String> up = List.of("up", "bank", "--durable", "--volume=/data:16M");
    try (LocalHosts hosts = new LocalHosts(folder, HOSTS)) {
      powerOn(hosts, up);
      hosts.process("a", "up").awaitReady(PATIENCE);
      hosts.start("b", up);
      Await.until(() -> isProtected(), PATIENCE, () -> "the machine was not protected");
      String boot = type("b", "logs", "bank");

      hosts.close();
      damageCheckpointsOf("a");
      powerOn(hosts, up);
      VmftProcess second = hosts.start("b", up);

      awaitNote(second, "continues from its store");
      assertThat(type("c", "logs", "bank"))
          .startsWith(boot)
          .doesNotContainPattern(" [1-9]\\d* wrong reads");
      assertThat(type("c", "stop", "bank")).contains("saved on b");
      assertThat(type("b", "replay", "bank")).contains("This host has bank from", "identical");
      Path file = folder.resolve("then.vm");
      assertThat(type("b", "snapshot", "bank", file.toString(), "--at", "-0s"))
          .contains("with its volume");
      assertThat(SnapshotFile.volumeOf(file)).hasSize(16 << 20);
    }
  }

  private boolean isProtected() {
    try {
      return type("c", "status", "bank").contains("is PROTECTED");
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void demoProvesThatNothingIsLost() throws Exception {
    assertThat(type("demo", "demo", "blackout", "--dir", folder.resolve("run").toString()))
        .contains("PROVED: all hosts died");
  }
}
