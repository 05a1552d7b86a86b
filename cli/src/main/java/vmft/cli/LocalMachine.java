package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.Folders;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.fleet.VolumeSetting;
import vmft.mail.GuestCommand;
import vmft.nbd.store.FileStore;
import vmft.service.FileProblem;
import vmft.service.Names;
import vmft.up.FolderLock;

/**
 * What a machine with services keeps on a computer without a list of hosts, for {@code up} and
 * {@code run}. One command at a time has it open.
 *
 * <pre>
 * volume.img   the volume
 * volume       its path and size
 * command      the process that runs the machine, and a digest of its guest and options
 * logs/        of the last {@code up}
 * </pre>
 */
final class LocalMachine implements AutoCloseable {
  private static final long POLL_MILLIS = 200;

  /** For its services to end. */
  private static final Duration PATIENCE = Duration.ofMinutes(10);

  private final String name;
  private final Path folder;
  private final FolderLock lock;

  private LocalMachine(String name, FolderLock lock) {
    this.name = name;
    this.folder = folderOf(name);
    this.lock = lock;
  }

  private static Path folderOf(String name) {
    return UserFolders.data(System.getenv()).resolve("local").resolve("machine-" + name);
  }

  static boolean exists(String name) {
    return Files.exists(folderOf(name).resolve("volume.img"));
  }

  /**
   * @param replacing describes guest and options; a machine that runs with others is stopped. Empty
   *     to leave it alone
   * @throws VmftException if it runs
   */
  static LocalMachine take(String name, Optional<String> replacing, CommandSpec command)
      throws IOException, InterruptedException {
    Path file = folderOf(name).resolve("command");
    String digest = replacing.map(Names::digest).orElse("none");
    Optional<FolderLock> lock = FolderLock.take(folderOf(name));
    if (lock.isEmpty()) {
      String[] other = ((Files.exists(file) ? Files.readString(file) : "") + "  ").split(" ", -1);
      if (replacing.isEmpty() || !other[1].matches("\\p{XDigit}+") || other[1].equals(digest)) {
        throw VmftException.badInput(
            "%s is running, in process %s. To end it: ./vmft stop %1$s", name, other[0]);
      }
      command
          .commandLine()
          .getErr()
          .printf(
              "vmft: %s boots again with this change. Its connections will close; its volume stays.%n",
              name);
      stop(name, command);
      lock = FolderLock.take(folderOf(name));
    }
    LocalMachine machine =
        new LocalMachine(
            name,
            lock.orElseThrow(
                () -> VmftException.badInput("another command has just started %s", name)));
    Files.writeString(file, ProcessHandle.current().pid() + " " + digest);
    return machine;
  }

  /** Lets the services end, and waits for the command that runs them. */
  static void stop(String name, CommandSpec command) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    boolean obeys = false;
    while (FolderLock.isTaken(folderOf(name))) {
      if (System.nanoTime() > deadline) {
        throw new VmftException(
            Failure.UNREACHABLE, name + " does not stop; end its command with Ctrl-C, twice");
      }
      try {
        if (!obeys) {
          GuestCommand.stopServices(new LocalRoute(name, command));
          obeys = true;
        }
      } catch (IOException e) {
        // it is booting, or ending already
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  /**
   * Refuses a setting that would cut the volume off, or hide its data.
   *
   * @param given null without the option
   */
  static void checkVolume(String name, ServiceGuest guest, VolumeSetting given) {
    guest.check(given);
    long bytes = folderOf(name).resolve("volume.img").toFile().length();
    if (given != null && given.bytes() < bytes) {
      throw VmftException.badInput(
          "%s has a volume of %d MiB, which can only grow", name, bytes >> 20);
    }
    if (given != null && !guest.routed()) {
      volumeOf(name).ifPresent(it -> it.requireSameFolder(given, name));
    }
  }

  private static Optional<VolumeSetting> volumeOf(String name) {
    Path setting = folderOf(name).resolve("volume");
    try {
      return Files.exists(setting)
          ? Optional.of(VolumeSetting.parse(Files.readString(setting)))
          : Optional.empty();
    } catch (IOException e) {
      throw failure(name, e);
    }
  }

  /**
   * Creates or enlarges the volume.
   *
   * @param given null to keep the one that it has
   * @param usual for a new one
   * @return the guest's kernel argument
   */
  String prepareVolume(VolumeSetting given, VolumeSetting usual) throws IOException {
    VolumeSetting volume = given != null ? given : volumeOf(name).orElse(usual);
    if (image().toFile().length() < volume.bytes()) {
      DurableFile.resize(image(), volume.bytes());
    }
    // No replica of the last command is left, so the disk's server need not wait for one.
    try (FileStore locked = FileStore.open(image(), false)) {
      Files.deleteIfExists(folder.resolve("volume.img.fence"));
    }
    DurableFile.replace(folder.resolve("volume"), volume.toString().getBytes(UTF_8));
    return "vmft.volume=" + volume.path();
  }

  Path image() {
    return folder.resolve("volume.img");
  }

  /** Not in the current folder, which the next guest might copy. */
  Path emptyLogFolder() throws IOException {
    Folders.delete(folder.resolve("logs"));
    return folder.resolve("logs");
  }

  /** Deletes everything but the lock, which another command may have open. */
  String remove(boolean discards) throws IOException {
    if (!discards) {
      throw VmftException.badInput(
          "removing %s deletes its volume %s; if you want that: ./vmft remove %1$s --discard",
          name, image());
    }
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.filter(it -> !it.endsWith("lock")).toList()) {
        Folders.delete(file);
      }
    }
    return name + " was removed.";
  }

  static VmftException failure(String name, IOException e) {
    return new VmftException(
        Failure.FAILED, "cannot use %s: %s".formatted(folderOf(name), FileProblem.of(e)), e);
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
