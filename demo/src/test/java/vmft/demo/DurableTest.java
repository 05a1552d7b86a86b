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
import vmft.cli.JavaCommand;
import vmft.cluster.Await;
import vmft.cluster.Cluster;
import vmft.cluster.HostGroup;
import vmft.cluster.VmftProcess;
import vmft.event.Event;
import vmft.protocol.ReplicaState;
import vmft.store.SnapshotFile;
import vmft.store.StoreEnd;
import vmft.store.StoreFolder;

/** A durable machine on three local hosts, with the commands that operators type. */
@Tag("end-to-end")
class DurableTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final List<String> HOSTS = List.of("a", "b", "c");

  @TempDir private Path folder;

  /** Returns what the command has printed. */
  private String type(String host, String... arguments) throws Exception {
    return type(0, host, arguments);
  }

  private String type(int exitCode, String host, String... arguments) throws Exception {
    Typed typed = run(host, arguments);
    assertThat(typed.exitCode).as(typed.output).isEqualTo(exitCode);
    return typed.output;
  }

  private record Typed(int exitCode, String output) {}

  private Typed run(String host, String... arguments) throws Exception {
    Path home = folder.resolve(host);
    ProcessBuilder command =
        new ProcessBuilder(JavaCommand.of(Cluster.SMALL_JVM, List.of(arguments)));
    command.environment().putAll(Map.of("HOME", home.toString(), "VMFT_CERTS", home.toString()));
    command.environment().keySet().removeAll(List.of("XDG_DATA_HOME", "XDG_CACHE_HOME"));
    Path log = folder.resolve("typed");
    Process process = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
      return new Typed(process.exitValue(), Files.readString(log));
    } finally {
      process.destroyForcibly();
    }
  }

  private static void powerOn(HostGroup hosts, List<String> up) throws Exception {
    for (String host : HOSTS) {
      hosts.start(host, List.of("host"));
    }
    hosts.start("a", up);
  }

  private static void awaitNote(VmftProcess up, String text) throws InterruptedException {
    assertThat(up.await(event -> event.detail() != null && event.detail().contains(text), PATIENCE))
        .as(() ->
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
  @Tag("campaign")
  void backupsStoreServesWhenThePrimarysIsDamagedAndKeepsThePast() throws Exception {
    List<String> up = List.of("up", "bank", "--durable", "--volume=/data:16M");
    try (HostGroup hosts = new HostGroup(folder, HostGroup.Site.LOOPBACK)) {
      powerOn(hosts, up);
      hosts.process("a", "up").awaitReady(PATIENCE);
      hosts.start("b", up);
      awaitStatus("is PROTECTED");
      String boot = type("b", "logs", "bank");

      hosts.cutPower();
      damageCheckpointsOf("a");
      powerOn(hosts, up);
      VmftProcess second = hosts.start("b", up);

      awaitNote(second, "continues from its store");
      awaitStatus("it runs on b");
      assertThat(type("c", "logs", "bank"))
          .startsWith(boot)
          .containsOnlyOnce(boot)
          .doesNotContainPattern(" [1-9]\\d* wrong reads");
      assertThat(type("c", "stop", "bank")).contains("saved on b");
      assertThat(type("b", "replay", "bank")).contains("This host has bank from", "identical");
      Path file = folder.resolve("then.vm");
      assertThat(type("b", "snapshot", "bank", file.toString(), "--at", "-0s"))
          .contains("with its volume");
      assertThat(SnapshotFile.volumeOf(file)).hasSize(16 << 20);

      assertThat(type(2, "b", "up", "bank", "--new", "--volume-from", file.toString()))
          .contains("saved machine");
      assertThat(type(2, "b", "snapshot", "bank", file.toString(), "--at", "-1h"))
          .contains("only from");
      Files.write(newest("b", "\\.(changes|full)"), new byte[9]);
      assertThat(type(1, "b", "replay", "bank")).contains("identical", "is damaged");
    }
  }

  private Path newest(String host, String ending) throws IOException {
    try (Stream<Path> files = Files.walk(folder.resolve(host))) {
      return files
          .filter(it -> it.toString().matches(".*" + ending))
          .max(Path::compareTo)
          .orElseThrow();
    }
  }

  @Test
  @Tag("campaign")
  void laterReleaseTakesOverAndOnlyItReplaysItsLog() throws Exception {
    List<String> up = List.of("up", "kv", "--durable");
    try (HostGroup hosts = new HostGroup(folder, HostGroup.Site.LOOPBACK)) {
      powerOn(hosts, up);
      hosts.process("a", "up").awaitReady(PATIENCE);
      String boot = type("c", "logs", "kv");

      hosts.use(HostGroup.laterRelease(1));
      VmftProcess later = hosts.start("b", up);
      Await.until(
          () -> later.status().filter(it -> it.state() == ReplicaState.UNPROTECTED).isPresent(),
          PATIENCE,
          () -> "the later release did not take over");
      awaitStatus("it runs on b");
      // An idle guest's log is written late, and every release continues a store without one.
      long count = later.status().orElseThrow().count();
      StoreFolder store = new StoreFolder(newest("b", "/store-\\w+"));
      Await.until(() -> StoreEnd.count(store) > count, PATIENCE, () -> "the store got no log");
      hosts.cutPower();

      hosts.use(HostGroup.laterRelease(2));
      powerOn(hosts, up);
      hosts.start("b", up);
      awaitStatus("can replay its log");
      hosts.cutPower();

      hosts.use(HostGroup.laterRelease(1));
      powerOn(hosts, up);
      awaitNote(hosts.start("b", up), "continues from its store");
      awaitStatus("is PROTECTED");
      assertThat(type("c", "stop", "kv")).contains("saved on");
      hosts.cutPower();

      hosts.use(HostGroup.laterRelease(2));
      powerOn(hosts, up);
      hosts.start("b", up);
      awaitStatus("is PROTECTED");
      assertThat(type("c", "logs", "kv")).isEqualTo(boot);
    }
  }

  @Test
  @Tag("campaign")
  void statusNamesAStoreWhoseFolderIsGone() throws Exception {
    List<String> up = List.of("up", "kv", "--durable");
    try (HostGroup hosts = new HostGroup(folder, HostGroup.Site.LOOPBACK)) {
      powerOn(hosts, up);
      hosts.process("a", "up").awaitReady(PATIENCE);
      hosts.cutPower();
      Path store = newest("a", "/store-\\w+");
      Path away = Files.move(store, folder.resolve("away"));

      powerOn(hosts, up);
      awaitStatus("its store on a cannot be recovered");

      Files.move(away, store);
      awaitNote(hosts.process("a", "up"), "continues from its store");
    }
  }

  private void awaitStatus(String text) throws Exception {
    long end = System.nanoTime() + PATIENCE.toNanos();
    String status;
    do {
      status = run("c", "status").output();
    } while (!status.contains(text) && System.nanoTime() < end);
    assertThat(status).contains(text);
  }

  @Test
  void demoProvesThatNothingIsLost() throws Exception {
    assertThat(type("demo", "demo", "blackout", "--dir", folder.resolve("run").toString()))
        .contains("PROVED: all hosts died");
  }
}
