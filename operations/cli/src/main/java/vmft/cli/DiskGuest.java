package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.cli.disk.ForeignMachine;
import vmft.cli.disk.LoaderReport;
import vmft.cli.disk.MoveCheck;
import vmft.cli.disk.VmDescription;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.device.disk.Drive;
import vmft.device.disk.Drives;
import vmft.device.disk.RemoteDisk;
import vmft.machine.CardName;
import vmft.net.GatewayPort;
import vmft.packet.MacAddress;
import vmft.service.guest.DebianParts;
import vmft.trace.TraceException;

/**
 * A virtual machine from elsewhere as the guest: its disks, and the loader that starts the kernel
 * on them.
 *
 * @param image the file for a raw copy of all disks. It is deleted when this process ends, unless a
 *     volume has taken it
 * @param loader the folder of a guest
 */
record DiskGuest(ForeignMachine source, MoveCheck check, Path image, Path loader) {
  /** Reads the machine that the options name, without a copy, and returns them with the result. */
  static MachineOptions inspect(MachineOptions machine, Subcommand command)
      throws InterruptedException {
    Path file = machine.foreignMachine().orElseThrow();
    command.refuse(
        option ->
            MachineOptions.isFile(option)
                || ServiceOptions.isOne(option)
                || option.longestName().matches("--disk|--add-disk|--volume-from"),
        " cannot be combined with a disk as the guest, which has its own kernel and programs");
    machine.checkForDisk();
    LoaderOptions options = machine.loaderOptions();
    try {
      Optional<byte[]> cloudInit =
          options.cloudInitDrive(command.typed().matchedOptionValue("--name", machine.guestName()));
      ForeignMachine source =
          ForeignMachine.open(
              file,
              options.diskFiles(),
              cloudInit.isEmpty()
                  ? Optional.empty()
                  : Optional.of(Files.write(newFile(), cloudInit.get())));
      Path loader = DebianParts.loader();
      Path image = newFile();
      LoaderReport report =
          LoaderReport.of(
              loader,
              source.overlay(image.getParent()),
              source.drives(),
              source.loaderArguments() + options.arguments(),
              file);
      report.requireWantedEntry(file);
      DurableFile.resize(image, source.drives().bytes());
      MoveCheck check =
          new MoveCheck(source.description(), source.drives(), source.bootDrive(), report);
      return machine.withDisk(
          new DiskGuest(source, check, image, loader), command.isGiven("--smp"));
    } catch (IOException e) {
      throw failure("read", file, e);
    }
  }

  private static VmftException failure(String verb, Path file, IOException e) {
    return new VmftException(
        Failure.FAILED, "cannot %s %s: %s".formatted(verb, file, TraceException.reason(e)), e);
  }

  /** An empty file that is named after this process. It deletes those of killed ones. */
  private static Path newFile() throws IOException {
    Path folder = UserFolders.data(System.getenv()).resolve("imports").toAbsolutePath();
    DurableFile.createFolders(folder, DurableFile.PRIVATE_FOLDER);
    try (Stream<Path> files = Files.list(folder)) {
      for (Path old : files.toList()) {
        String process = old.getFileName().toString().replaceFirst("-.*", "");
        if (process.matches("\\d{1,9}") && ProcessHandle.of(Long.parseLong(process)).isEmpty()) {
          Files.deleteIfExists(old);
        }
      }
    }
    Path image = Files.createTempFile(folder, ProcessHandle.current().pid() + "-", ".img");
    image.toFile().deleteOnExit();
    return image;
  }

  /** How its volume is divided; not at all for a bare disk. */
  Drives drives() {
    return source.isBare() ? Drives.NONE : source.drives();
  }

  /** Empty if the system expects no name, or one that the board cannot give. */
  Optional<CardName> card() {
    return Optional.of(check.card().name()).filter(CardName::isPossible).map(CardName::new);
  }

  Optional<MacAddress> mac() {
    return Optional.of(check.card().mac())
        .filter(it -> it.matches("(\\p{XDigit}{2}:){5}\\p{XDigit}{2}"))
        .map(MacAddress::parse)
        .filter(it -> !it.isMulticast());
  }

  private Optional<String> address() {
    return Optional.of(check.card().address()).filter(it -> it.matches("[0-9.]{7,15}"));
  }

  /** Returns a line about each disk. */
  List<String> describeDisks() {
    List<String> lines = new ArrayList<>();
    for (Drive drive : source.drives().all()) {
      lines.add(
          "disk %s: /dev/%s, %s%s, from %s"
              .formatted(
                  drive.name(),
                  source.drives().deviceOf(drive),
                  DiskProgress.size(drive.bytes()),
                  drive.writable() ? "" : ", read-only",
                  source.fileOf(drive)));
    }
    source.leftOut().forEach(it -> lines.add("disk %s: left out".formatted(it)));
    return lines;
  }

  /**
   * Says what will not work.
   *
   * @throws VmftException if the machine would not boot
   */
  void report(MachineOptions machine, Subcommand command) {
    command.note(
        "It starts %s. Its network card is %s%s."
            .formatted(
                check.kernel(),
                machine.card().text(),
                address().map(it -> ", and its settings have the address " + it).orElse("")));
    List<String> warnings = new ArrayList<>(check.warnings());
    source
        .description()
        .processors()
        .filter(it -> it > machine.harts() && !command.isGiven("--smp"))
        .ifPresent(it -> warnings.add("it gets %d of its %d CPUs".formatted(machine.harts(), it)));
    source.filesInUse().forEach(it -> warnings.add(it + " is in use, so this check may be wrong"));
    boolean bootsAnyway = machine.loaderOptions().bootsAnyway();
    int refused = bootsAnyway || check.obstacles().isEmpty() ? 0 : 1;
    warnings.addAll(check.obstacles().subList(0, check.obstacles().size() - refused));
    warnings.forEach(it -> command.note("WARNING: %s: %s".formatted(source.path(), it)));
    checkAddress(command);
    if (refused > 0) {
      throw VmftException.badInput(
          "%s would not boot: %s. To mend it at the console, add --boot-anyway",
          source.path(), check.obstacles().getLast());
    }
  }

  private void checkAddress(Subcommand command) {
    List<String> reachable =
        command.isGiven("--address")
            ? command.spec.findOption("--address").originalStringValues()
            : command.isGiven("--publish") ? List.of(GatewayPort.GUEST.toString()) : List.of();
    address()
        .filter(own ->
            !reachable.isEmpty()
                && reachable.stream().noneMatch(it -> (it + "/").startsWith(own + "/")))
        .ifPresent(own ->
            command.note(
                Program.named(
                        "WARNING: clients cannot reach %s. Use --address %1$s on a list of hosts, or let the system use DHCP; ./vmft console gives a login")
                    .formatted(own)));
    if (check.card().address().equals(VmDescription.Card.DHCP)
        && command.isGiven("--address")
        && !reachable.contains(VmDescription.Card.DHCP)) {
      command.note(
          "vmft answers its DHCP requests, so its old lease ends; keep its address out of your server's pool.");
    }
  }

  /** A copy of a disk that changes would be damaged. */
  void requireUnused() {
    if (!source.filesInUse().isEmpty()) {
      throw VmftException.badInput(
          "%s is in use; shut its virtual machine down first", source.filesInUse().getFirst());
    }
  }

  /** Fills the image. */
  void copy(Subcommand command) throws InterruptedException {
    command.note("Copying %s, which stays as it is.".formatted(source.path()));
    try (DiskProgress progress = DiskProgress.on(command.err())) {
      source.copyTo(image, progress);
    } catch (IOException e) {
      throw failure("copy", source.path(), e);
    }
  }

  /** Opens the disks for a machine whose writes are dropped at its end. */
  SeveralDisks overlay() {
    try {
      RemoteDisk whole =
          new RemoteDisk(RemoteDisk.Use.SHARED, source.drives().bytes(), true, "disk", drives());
      return new SeveralDisks(whole, source.overlay(image.getParent()));
    } catch (IOException e) {
      throw failure("read", source.path(), e);
    }
  }
}
