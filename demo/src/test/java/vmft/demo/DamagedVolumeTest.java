package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.cluster.FilesOfHost.flipBit;
import static vmft.cluster.HostGroup.PATIENCE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.Await;
import vmft.cluster.FilesOfHost;
import vmft.cluster.HostGroup;
import vmft.cluster.Programs;
import vmft.core.Subprocess;
import vmft.host.commands.Checkup;
import vmft.host.records.Blueprint;
import vmft.host.records.MachineRecord;

/** Three hosts whose disks damage the files of a machine, with the commands that operators type. */
@Tag("end-to-end")
class DamagedVolumeTest {
  private static final int MIB = 1 << 20;

  /** The guest bank uses only the start of its volume. */
  private static final int UNUSED = 16 * MIB;

  private static final int BYTES = 80 * MIB;

  @TempDir private Path folder;
  private HostGroup hosts;
  private byte[] content;

  @Test
  void everyCopyHealsFromTheOtherOne() throws Exception {
    content = new byte[BYTES];
    new Random(1).nextBytes(content);
    Arrays.fill(content, 0, UNUSED, (byte) 0);
    Path image = Files.write(folder.resolve("content.img"), content);
    Path events = folder.resolve("events");
    try (HostGroup group = new HostGroup(folder, HostGroup.Site.LOOPBACK)) {
      // A spare would race a returning host, for which others wait only if the volume is large.
      group.configure("c", List.of("--witness"));
      hosts = group.startAll("--no-standby", "--on-event=echo $VMFT_EVENT $VMFT_TEXT >>" + events);
      hosts.up("a", List.of("bank", "--volume=/data:80M", "--volume-from=" + image));

      guestNeverReadsWhatThePrimarysDiskHasDamaged();
      await(() -> Files.readString(events), "repaired bank: a has repaired");
      returningHostCopiesOnlyChangesAndKeepsItsIntactBlock();
      stoppedMachineIsScrubbed();
      blockThatIsDamagedEverywhereIsNamed();
      assertThat(hosts.type("c", "logs", "bank")).doesNotContain("WRONG READ", "DISK ERROR");
    }
  }

  /** The bank keeps reading its journal, which begins in the second MiB. */
  private void guestNeverReadsWhatThePrimarysDiskHasDamaged() throws Exception {
    MachineRecord machine = hosts.awaitProtection().machine();
    FilesOfHost primary = new FilesOfHost(hosts, "a");
    Path volume = primary.volume(machine);
    for (int offset = MIB + 100; offset < 3 * MIB; offset += 4096) {
      flipBit(volume, offset);
    }
    await(() -> primary.findings().toString(), "REPAIRED");
    // A primary that cannot repair a block in time leaves the machine to its backup.
    await(() -> intactCopies() + " intact", "2 intact");
    await(() -> hosts.type("b", "status"), "a has repaired");
  }

  private long intactCopies() throws IOException, InterruptedException {
    String verified = hosts.type("c", "disk", "verify", "bank");
    return verified.lines().filter(it -> it.contains("the volume is intact")).count();
  }

  private static void await(Await.Attempt<String> text, String wanted) throws InterruptedException {
    Await.success(
        () ->
            Optional.of(text.get()).filter(it -> it.contains(wanted)).orElseThrow(IOException::new),
        PATIENCE,
        "expected " + wanted);
  }

  private void returningHostCopiesOnlyChangesAndKeepsItsIntactBlock() throws Exception {
    Checkup before = hosts.awaitProtection();
    MachineRecord machine = before.machine();
    String backup = machine.backup().orElseThrow().host();
    long successor = before.backup().orElseThrow().process();
    long sent = bytesSent(successor);
    flipBit(new FilesOfHost(hosts, backup).volume(machine), 40 * MIB);

    hosts.type("c", "failover", "bank");
    MachineRecord after = hosts.awaitProtection().machine();

    assertThat(after.backup().orElseThrow().host()).isEqualTo(machine.holder().host());
    assertThat(bytesSent(successor) - sent).isLessThan(BYTES - UNUSED);
    Path copy = folder.resolve("copy.img");
    hosts.type("c", "disk", "copy", "bank", copy.toString());
    assertThat(isIntact(copy)).isTrue();
    for (String host : List.of(backup, machine.holder().host())) {
      assertThat(isIntact(new FilesOfHost(hosts, host).volume(after))).as(host).isTrue();
    }
  }

  /** What a replica reads says little here, because each repair starts a scrub. */
  private static long bytesSent(long process) throws IOException {
    String wchar = Files.readAllLines(Path.of("/proc/" + process + "/io")).get(1);
    return Long.parseLong(wchar.replaceAll("\\D", ""));
  }

  private boolean isIntact(Path image) throws IOException {
    return Arrays.equals(Files.readAllBytes(image), UNUSED, BYTES, content, UNUSED, BYTES);
  }

  private void stoppedMachineIsScrubbed() throws Exception {
    Path older = Files.write(folder.resolve("older.img"), content);
    hosts.type("c", "stop", "bank");
    MachineRecord machine = hosts.awaitFleet("no fleet", it -> true).machine("bank");
    Blueprint blueprint = machine.blueprint().orElseThrow();
    FilesOfHost first = new FilesOfHost(hosts, machine.keepers().get(0));
    FilesOfHost second = new FilesOfHost(hosts, machine.keepers().get(1));
    Path saved = second.of(machine).saved(blueprint, machine.holder().replica());
    flipBit(saved, Files.size(saved) / 2);
    Path kernel;
    try (Stream<Path> files = Files.list(second.of(machine).guest(blueprint))) {
      kernel = files.findFirst().orElseThrow();
    }
    Files.delete(kernel); // it may have other names
    Files.writeString(kernel, "damaged");
    flipBit(second.volume(machine), 50 * MIB);

    assertThat(hosts.type("c", "disk", "verify", "bank"))
        .contains(
            second.host() + " has repaired the saved memory",
            second.host() + " has repaired the guest's file",
            second.host() + " has repaired the volume's block at byte " + 50 * MIB)
        .doesNotContain("DAMAGED");
    assertThat(second.volume(machine)).hasSameBinaryContentAs(first.volume(machine));

    Files.write(first.volume(machine), Files.readAllBytes(older));
    hosts.type("c", "start", "bank");
    hosts.awaitProtection();
    assertThat(hosts.type("c", "disk", "verify", "bank")).doesNotContain("DAMAGED");
  }

  private void blockThatIsDamagedEverywhereIsNamed() throws Exception {
    MachineRecord machine = hosts.awaitProtection().machine();
    List<FilesOfHost> both =
        machine.currentCopies().stream().map(it -> new FilesOfHost(hosts, it.host())).toList();
    for (FilesOfHost host : both) {
      flipBit(host.volume(machine), 60 * MIB + both.indexOf(host));
    }

    Subprocess.Outcome verified = attempt("disk", "verify", "bank");
    assertThat(verified.exitCode()).as(verified.text()).isOne();
    assertThat(verified.text()).contains("has 1 DAMAGED block");
    assertThat(hosts.type("c", "status")).contains("NOT PROTECTED", "has a damaged block");
    Path lastBackup = folder.resolve("older.img");
    Subprocess.Outcome copied = attempt("disk", "copy", "bank", lastBackup.toString());
    assertThat(copied.exitCode()).isOne();
    assertThat(copied.text()).contains("disk verify bank");
    assertThat(Arrays.equals(Files.readAllBytes(lastBackup), content)).isTrue();

    flipBit(both.get(0).volume(machine), 60 * MIB);
    hosts.type("c", "disk", "verify", "bank");
    hosts.awaitProtection();
    await(() -> hosts.type("c", "status"), "know of no damaged block now");
  }

  private Subprocess.Outcome attempt(String... arguments) throws Exception {
    return Programs.attempt(hosts.command("c", List.of(arguments)));
  }
}
