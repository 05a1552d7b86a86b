package vmft.bench;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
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
    /** From the start of the process to the guest's first process. */
    static final Phase BOOT = new Phase("boot", "", "vmft: init");

    static Phase workload(String name) {
      return new Phase(name, "begin " + name, "end " + name);
    }
  }

  /** Computes: hashes, sorts, multiplies matrices. */
  static Guest spin(Path images, boolean quick) {
    return bare(images, "spin", quick);
  }

  /** Loads from and stores to 4 MiB of memory. */
  static Guest memory(Path images, boolean quick) {
    return bare(images, "memory", quick);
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

  private static Guest bare(Path images, String name, boolean quick) {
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
  List<String> arguments(String command, List<String> options) {
    return Stream.of(List.of(command), vmftOptions, options).flatMap(List::stream).toList();
  }

  /** Whether it needs no firmware. */
  boolean isBare() {
    return image.toString().endsWith(".elf");
  }

  /** The Linux guest with its CPU workloads, {@code factor} times the smallest amount of work. */
  static Guest linux(GuestFolder guest, int factor) {
    return linux(
        guest,
        "all " + factor,
        List.of(
            Phase.BOOT,
            Phase.workload("sha256"),
            Phase.workload("gzip"),
            Phase.workload("awk"),
            Phase.workload("fork")));
  }

  /** The Linux guest with its disk workload, {@code factor} times the smallest amount of data. */
  static Guest linuxDisk(GuestFolder guest, int factor) {
    return linux(
        guest,
        "disk " + factor,
        Stream.of("sequential-write", "sequential-read", "random-write", "random-read")
            .map(name -> Phase.workload(name))
            .toList());
  }

  /** The Linux guest that sends and receives so many MiB. The ports are on this computer. */
  static Guest linuxStream(GuestFolder guest, int sendPort, int receivePort, int mib) {
    return linux(
        guest,
        "stream %d %d %d".formatted(sendPort, receivePort, mib),
        List.of(Phase.workload("send"), Phase.workload("receive")));
  }

  /** The Linux guest that runs a command, and then powers off. */
  static Guest linux(GuestFolder guest, String workload, List<Phase> phases) {
    return linuxWith(guest, guest.append() + " vmft.run=\"" + workload + "\"", phases);
  }

  /** The Linux guest that runs its service until it is stopped. */
  static Guest linuxService(GuestFolder guest) {
    return linuxWith(guest, guest.append(), List.of());
  }

  /**
   * A Linux guest whose one phase is its boot, without the start of the process: another vmft has a
   * launcher. An installed Debian boots to its login prompt, and its disk stays as it is.
   */
  static Guest linuxBoot(GuestFolder guest) {
    Path disk = guest.files().disk();
    String end = disk == null ? Phase.BOOT.to() : disk.getParent().getFileName() + " ttyS0";
    Guest boot = linuxWith(guest, guest.append(), List.of(new Phase("boot", "Linux version", end)));
    return disk == null ? boot : boot.withDisk(disk);
  }

  private Guest withDisk(Path disk) {
    return new Guest(
        image,
        Workbench.concat(vmftOptions, List.of("--disk", disk + ",mode=cow")),
        Workbench.concat(qemuOptions, Qemu.bootingFrom(disk)),
        phases);
  }

  private static Guest linuxWith(GuestFolder guest, String append, List<Phase> phases) {
    return new Guest(
        guest.files().kernel(),
        linuxOptions("--", guest, append),
        Stream.concat(Stream.of("-no-reboot"), linuxOptions("-", guest, append).stream()).toList(),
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
