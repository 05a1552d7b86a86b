package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import vmft.cli.disk.LoaderReport;
import vmft.cli.disk.QemuImg;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.machine.CardName;
import vmft.net.GatewayPort;
import vmft.service.guest.DebianParts;
import vmft.setup.GuestFolder;
import vmft.trace.TraceException;

/**
 * A disk as the guest: a raw copy of it, and the loader that starts the kernel on it.
 *
 * @param image the copy. It is deleted when this process ends, unless a volume has taken it
 * @param loader the folder of a guest
 */
record DiskGuest(Path image, Path loader, LoaderReport found) {
  /** Copies and inspects the disk that the options name, and returns them with the result. */
  static MachineOptions prepare(MachineOptions machine, Subcommand command)
      throws InterruptedException {
    Path file = machine.foreignDisk().orElseThrow();
    command.refuse(
        option ->
            MachineOptions.isFile(option)
                || ServiceOptions.isOne(option)
                || option.longestName().matches("--disk|--add-disk|--volume-from"),
        " cannot be combined with a disk as the guest, which has its own kernel and programs");
    machine.checkForDisk();
    try {
      Path image = newImage();
      command.note("Copying %s, which stays as it is.".formatted(file));
      try (DiskProgress progress = DiskProgress.on(command.err())) {
        QemuImg.copy(file, image, progress);
      }
      Path loader = DebianParts.loader();
      String arguments =
          GuestFolder.read(loader).append() + " vmft.inspect" + machine.loaderOptions().arguments();
      List<String> run =
          List.of(
              "run",
              loader.toString(),
              "--disk",
              image + ",mode=rw",
              "--append",
              arguments,
              "--no-reboot");
      DiskGuest guest =
          new DiskGuest(image, loader, LoaderReport.of(JavaCommand.of(List.of(), run), file));
      MachineOptions next = machine.withDisk(guest);
      guest.describe(file, next, command);
      return next;
    } catch (IOException e) {
      throw new VmftException(
          Failure.FAILED, "cannot copy %s: %s".formatted(file, TraceException.reason(e)), e);
    }
  }

  /** An empty file that is named after this process. It deletes those of killed ones. */
  private static Path newImage() throws IOException {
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

  private void describe(Path file, MachineOptions machine, Subcommand command) {
    if (found.all("warning").stream().anyMatch(it -> it.startsWith("no entry"))) {
      throw VmftException.badInput(
          "--boot-entry: no entry of %s with a kernel matches; it has: %s",
          file, String.join("; ", found.all("entry")).replaceAll(" +", " "));
    }
    CardName card = machine.card();
    command.note(
        "It starts %s. Its network card is %s%s."
            .formatted(
                found.first("kernel").orElseThrow(),
                card.text(),
                found
                    .first("address")
                    .map(it -> ", and its settings have the address " + it)
                    .orElse("")));
    found.all("warning").forEach(it -> command.note("WARNING: %s: %s".formatted(file, it)));
    List<String> reachable =
        command.isGiven("--address")
            ? command.spec.findOption("--address").originalStringValues()
            : command.isGiven("--publish") ? List.of(GatewayPort.GUEST.toString()) : List.of();
    found
        .first("address")
        .filter(own ->
            !reachable.isEmpty()
                && reachable.stream().noneMatch(it -> (it + "/").startsWith(own + "/")))
        .ifPresent(own ->
            command.note(
                Program.named(
                        "WARNING: clients cannot reach %s. Use --address %1$s on a list of hosts, or let the system use DHCP; ./vmft console gives a login")
                    .formatted(own)));
    if (found.card().isEmpty()) {
      found
          .first("card")
          .ifPresent(it ->
              command.note(
                  "WARNING: the settings of %s name the network card %s, which vmft cannot give it; change them to %s"
                      .formatted(file, it, card.text())));
    }
  }
}
