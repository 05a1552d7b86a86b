package vmft.cli;

import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;
import vmft.cli.disk.CloudInitDrive;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.files.Blueprints;
import vmft.host.records.Setting;
import vmft.machine.CardName;

/** Options for a guest that is a disk. */
final class LoaderOptions {
  @Option(
      names = "--boot-entry",
      paramLabel = "NUMBER|TEXT|default",
      description =
          "For a disk as the guest: start this entry of its boot menu, or the first whose title has this text, such as an older kernel's version. Each boot prints the menu.")
  private String entry;

  @Option(
      names = "--card-name",
      paramLabel = "NAME",
      description =
          "For a disk as the guest: the name of its network card, such as ens18, enp1s0, eno1 or eth0 (default: the one in its settings, else ens3).")
  private String card;

  @Option(
      names = "--disk-file",
      paramLabel = "DISK=FILE|none",
      description =
          "For a description as the guest: the file of a disk, as in scsi0=/dev/pve/vm-100-disk-0, or none to leave it out. Repeatable (default: a file with the disk's old name in the description's folder).")
  private List<String> diskFiles = List.of();

  @Option(
      names = "--cloud-init",
      paramLabel = "FILE",
      description =
          "For a fresh cloud image as the guest: give cloud-init this user data, on a drive.")
  private Path userData;

  @Option(
      names = "--ssh-key",
      paramLabel = "FILE",
      description =
          "For a fresh cloud image as the guest: let its default user log in with this public key. Repeatable.")
  private List<Path> sshKeys = List.of();

  @Option(
      names = "--boot-anyway",
      description =
          "For a disk as the guest: start it although its check says that it would not boot.")
  private boolean bootsAnyway;

  Map<String, String> diskFiles() {
    Map<String, String> files = new HashMap<>();
    for (String each : diskFiles) {
      String[] sides = each.split("=", 2);
      if (sides.length < 2 || files.put(sides[0], sides[1]) != null) {
        throw VmftException.badInput(
            "--disk-file: expected DISK=FILE, once for each disk, found '%s'", each);
      }
    }
    return files;
  }

  boolean bootsAnyway() {
    return bootsAnyway;
  }

  /** Returns the image of cloud-init's drive, if an option asks for one. */
  Optional<byte[]> cloudInitDrive(String hostName) {
    return userData == null && sshKeys.isEmpty()
        ? Optional.empty()
        : Optional.of(CloudInitDrive.of(hostName, Optional.ofNullable(userData), sshKeys));
  }

  /** Whether an option needs a disk or a description as the guest. */
  boolean needImport() {
    return !diskFiles.isEmpty() || userData != null || !sshKeys.isEmpty() || bootsAnyway;
  }

  /** Returns the settings for the options that are given. */
  Map<Setting, String> settings() {
    if (entry != null && !entry.matches("[\\w.+~()/-]{1,100}")) {
      throw VmftException.badInput(
          "--boot-entry: expected a number, or one word of a title such as 6.1.0-39, found '%s'",
          entry);
    }
    Map<Setting, String> settings = new EnumMap<>(Setting.class);
    Optional.ofNullable(entry).ifPresent(it -> settings.put(Setting.BOOT_ENTRY, it));
    card().ifPresent(it -> settings.put(Setting.CARD_NAME, it.text()));
    return settings;
  }

  /** What the loader's kernel arguments get; empty, or with a blank in front. */
  String arguments() {
    return Optional.ofNullable(settings().get(Setting.BOOT_ENTRY))
        .map(it -> " " + Blueprints.entryArgument(it))
        .orElse("");
  }

  Optional<CardName> card() {
    try {
      return Optional.ofNullable(card).map(CardName::new);
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }
}
