package vmft.cli.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.device.disk.Drives;
import vmft.device.disk.RemoteDisk;
import vmft.disk.FileDiskLink;
import vmft.machine.CardName;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.machine.VirtioSlots;
import vmft.nbd.store.BlockStore;
import vmft.replay.DigestSchedule;
import vmft.replica.LiveStart;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.World;
import vmft.setup.Engine;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/**
 * What the loader says about some disks, in a machine of its own without a network; see {@code
 * guest-images/loader/facts}. They may have taken that machine over, so all of it is hostile.
 *
 * @param lines those of the loader, without their prefix
 */
public record LoaderReport(List<String> lines) {
  private static final String PREFIX = "vmft-loader: ";
  private static final Duration SEARCH_TIMEOUT = TimeLimit.ofMinutes(3);
  private static final int MAX_BYTES = 1 << 20;
  private static final int MAX_LINE_CHARS = 2000;

  /**
   * Runs the loader.
   *
   * @param disks closed afterwards
   * @param arguments further ones for the loader, each after a blank
   * @param shown the machine as the operator knows it
   * @throws VmftException with one line if it finds no kernel
   */
  public static LoaderReport of(
      Path loader, BlockStore disks, Drives drives, String arguments, Object shown)
      throws InterruptedException {
    ByteArrayOutputStream console = new ByteArrayOutputStream();
    boolean hasEnded;
    try (FileDiskLink link = new FileDiskLink(disks);
        Machine machine = machine(GuestFolder.read(loader), disks, drives, arguments);
        RunningReplica replica =
            RunningReplica.unprotected(
                LiveStart.powerOn(machine, _ -> {}),
                0,
                DigestSchedule.OFF,
                World.withoutNetwork(bytes ->
                        console.write(bytes, 0, console.size() < MAX_BYTES ? bytes.length : 0))
                    .withDisk(link),
                new NetworkInput(),
                _ -> {})) {
      hasEnded = replica.awaitEnd(SEARCH_TIMEOUT);
    }
    LoaderReport report = parse(console.toString(UTF_8));
    if (report.first("kernel").isEmpty()) {
      String otherwise =
          hasEnded
              ? "the loader has died while it read the disk; check its file systems"
              : "its boot menu was not found within %d minutes; check its file systems"
                  .formatted(SEARCH_TIMEOUT.toMinutes());
      throw VmftException.badInput("%s: %s", shown, report.first("error").orElse(otherwise));
    }
    return report;
  }

  private static Machine machine(
      GuestFolder loader, BlockStore disks, Drives drives, String arguments) {
    VirtioSlots slots = VirtioSlots.DEFAULT.onPci(CardName.USUAL);
    RemoteDisk whole =
        new RemoteDisk(RemoteDisk.Use.SEPARATE, disks.bytes(), !disks.readOnly(), "disk");
    if (!drives.all().isEmpty()) {
      whole =
          new RemoteDisk(
              whole.use(),
              drives.bytes(),
              true,
              "disk",
              disks.readOnly() ? drives.readOnly() : drives);
      slots = slots.forDrives(drives);
    }
    MachineConfig config =
        MachineConfig.DEFAULT
            .withCpu(MachineConfig.Cpu.X86_64_V3)
            .withMemoryMiB(loader.memoryMiB())
            .withBootArguments("panic=-1 " + loader.append() + " vmft.inspect" + arguments)
            .withSlots(slots)
            .withDisk(whole)
            .withoutRestart();
    return Engine.DEFAULT.machine(config, Guests.load(loader.files(), config), null);
  }

  static LoaderReport parse(String console) {
    return new LoaderReport(
        console
            .lines()
            .filter(it -> it.startsWith(PREFIX))
            .map(it -> it.substring(PREFIX.length(), Math.min(it.length(), MAX_LINE_CHARS)))
            .map(it -> DescriptionFile.printable(it.replace('\t', ' ')))
            .toList());
  }

  /** The texts of the lines that begin with a word, such as {@code warning}. */
  public List<String> all(String word) {
    return lines.stream()
        .filter(it -> it.startsWith(word + ": "))
        .map(it -> it.substring(word.length() + 2).strip())
        .toList();
  }

  public Optional<String> first(String word) {
    return all(word).stream().findFirst();
  }

  /** The same, split into at least so many words. Missing ones and {@code -} are empty. */
  List<List<String>> fields(String word, int count) {
    return all(word).stream()
        .map(it -> List.of((it + " -".repeat(count)).split(" +")))
        .map(words -> words.stream().map(it -> it.equals("-") ? "" : it).toList())
        .toList();
  }

  /**
   * @throws VmftException with the menu, if no entry of it is the wanted one
   */
  public void requireWantedEntry(Object shown) {
    if (all("warning").stream().anyMatch(it -> it.startsWith("no entry"))) {
      throw VmftException.badInput(
          "--boot-entry: no entry of %s with a kernel matches; it has: %s",
          shown, String.join("; ", all("entry")).replaceAll(" +", " "));
    }
  }
}
