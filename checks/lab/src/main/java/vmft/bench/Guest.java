package vmft.bench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import vmft.cluster.Programs;
import vmft.machine.Architecture;
import vmft.setup.GuestFolder;

/**
 * A guest that works through some phases, announces them on its console, and switches itself off.
 *
 * @param image the kernel or the image
 * @param vmftOptions select the guest in {@code vmft run}, {@code primary} and {@code backup}
 * @param qemuOptions select the same guest in QEMU
 */
record Guest(
    Path image, List<String> vmftOptions, List<String> qemuOptions, List<Guest.Phase> phases) {

  /**
   * A timed part of the guest's work.
   *
   * @param from prefix of the console line that starts it; empty for power-on
   * @param to prefix of the console line that ends it
   */
  record Phase(String name, String from, String to) {
    /** The phase from the start of the process to the guest's first process. */
    static final Phase BOOT = new Phase("boot", "", "vmft: init");

    static Phase workload(String name) {
      return new Phase(name, "begin " + name, "end " + name);
    }
  }

  /** Changes rounding modes and reads flags; stores to the page of its code. */
  static Guest corners(Path images, boolean quick) {
    return bare(
        images,
        quick ? "corners-short" : "corners",
        List.of(
            new Phase("flags", "corners: scale", "corners: flags"),
            new Phase("own-page", "corners: flags", "corners: own-page")));
  }

  /** {@code spin} hashes, sorts and multiplies matrices; {@code memory} uses 4 MiB of memory. */
  static Guest bare(Path images, String name, boolean quick) {
    Phase phase = new Phase(name, "", name + ": checksum");
    return bare(images, quick ? name + "-short" : name, List.of(phase));
  }

  private static Guest bare(Path images, String name, List<Phase> phases) {
    Path image = images.resolve(name + ".elf");
    return new Guest(
        image,
        List.of(image.toString()),
        List.of("-m", "128", "-bios", "none", "-kernel", image.toString()),
        phases);
  }

  /** The arguments of a vmft command that runs this guest. */
  @SafeVarargs
  final List<String> arguments(String command, List<String>... options) {
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(vmftOptions);
    for (List<String> more : options) {
      arguments.addAll(more);
    }
    return arguments;
  }

  /** The command line of QEMU, with the guest's console on stdout. */
  List<String> qemu(List<String> options) {
    return qemu(Architecture.RISCV64, options);
  }

  List<String> qemu(Architecture architecture, List<String> options) {
    Qemu qemu = Qemu.of(architecture);
    List<String> line = new ArrayList<>(qemu.command());
    line.addAll(List.of("-nographic", "-name", "guest,debug-threads=on"));
    for (String word : Programs.concat(qemuOptions, options)) {
      line.add(line.getLast().equals("-append") ? word + qemu.bootArguments() : word);
    }
    return line;
  }

  /** QEMU's options for a random source and a network card, as vmft has them. */
  static List<String> qemuDevices(String network) {
    String devices =
        "-global virtio-mmio.force-legacy=false -device virtio-rng-device"
            + " -device virtio-net-device,netdev=world -netdev user,id=world,";
    return List.of((devices + network).split(" "));
  }

  /** The same without a way out of the network, and with a raw disk. */
  static List<String> qemuWithDisk(String id, String file) {
    return Programs.concat(qemuDevices("restrict=on"), qemuDisk(id, file));
  }

  static List<String> qemuDisk(String id, String file) {
    String drive = "id=%s,if=none,format=raw,%s".formatted(id, file);
    return List.of("-device", "virtio-blk-device,drive=" + id, "-drive", drive);
  }

  /** Whether it needs no firmware. */
  boolean isBare() {
    return image.toString().endsWith(".elf");
  }

  /** The Linux guest that runs a command, with a phase for each of these workloads. */
  static Guest linux(GuestFolder guest, String workload, String... phases) {
    return linux(guest, workload, Stream.of(phases).map(Phase::workload).toList());
  }

  /** The Linux guest that runs a command, and then powers off. */
  static Guest linux(GuestFolder guest, String workload, List<Phase> phases) {
    return linuxWith(guest, guest.append() + " vmft.run=\"" + workload + "\"", phases);
  }

  /**
   * A Linux guest whose one phase is its boot, without the start of the process: another vmft has a
   * launcher. An installed Debian boots to its login prompt, and its disk stays as it is.
   */
  static Guest linuxBoot(GuestFolder guest) {
    Path disk = guest.files().disk();
    String end = disk == null ? Phase.BOOT.to() : disk.getParent().getFileName() + " ttyS0";
    Guest boot = linuxWith(guest, guest.append(), List.of(new Phase("boot", "Linux version", end)));
    if (disk == null) {
      return boot;
    }
    List<String> devices = qemuWithDisk("root", "snapshot=on,file=" + disk);
    return new Guest(
        boot.image,
        Programs.concat(boot.vmftOptions, List.of("--disk", disk + ",mode=cow")),
        Programs.concat(boot.qemuOptions, devices),
        boot.phases);
  }

  /** The Linux guest with this command line for its kernel. */
  static Guest linuxWith(GuestFolder guest, String append, List<Phase> phases) {
    return new Guest(
        guest.files().kernel(),
        linuxOptions("--", guest, append),
        Programs.concat(List.of("-no-reboot"), linuxOptions("-", guest, append)),
        phases);
  }

  /** vmft and QEMU use the same names, with different dashes. */
  private static List<String> linuxOptions(String dashes, GuestFolder guest, String append) {
    return List.of(
        dashes + "kernel",
        guest.files().kernel().toString(),
        dashes + "initrd",
        guest.files().initrd().toString(),
        dashes + "append",
        append,
        "-m",
        Integer.toString(guest.memoryMiB()));
  }
}
