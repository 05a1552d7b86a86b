package vmft.cli.disk;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.cli.disk.GuestDevices.Answer;
import vmft.cli.disk.VmDescription.Card;
import vmft.device.disk.Drive;
import vmft.device.disk.Drives;
import vmft.machine.CardName;

/**
 * Decides what will not work when a virtual machine moves, from its description and from what the
 * loader has read on its disks. Only what is certain to stop a boot is an obstacle.
 */
public final class MoveCheck {
  private static final Card NO_CARD = new Card("", "", "");

  private final VmDescription description;
  private final Drives drives;
  private final Drive bootDrive;
  private final LoaderReport report;
  private final GuestDevices devices;

  /** The cards that the system's settings have. */
  private final List<Card> expected = new ArrayList<>();

  private final List<String> obstacles = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  public MoveCheck(VmDescription description, Drives drives, Drive bootDrive, LoaderReport report) {
    this.description = description;
    this.drives = drives;
    this.bootDrive = bootDrive;
    this.report = report;
    this.devices = new GuestDevices(report, drives);
    for (List<String> fields : report.fields("card", 3)) {
      Card card = new Card(fields.get(0), fields.get(1), fields.get(2));
      Optional<Card> same = expected.stream().filter(card::is).findFirst();
      same.ifPresentOrElse(
          it -> expected.set(expected.indexOf(it), it.or(card)), () -> expected.add(card));
    }
    warnings.addAll(report.all("warning"));
    checkDescription();
    checkDrivers();
    checkMounts();
    checkRememberedDisks();
    checkCards();
    checkCloudInit();
  }

  /** Why it would not boot; one line each. */
  public List<String> obstacles() {
    return obstacles;
  }

  public List<String> warnings() {
    return warnings;
  }

  public String kernel() {
    return report.first("kernel").orElseThrow();
  }

  /** The card that the machine gets: the system's own wishes, and else the description's. */
  public Card card() {
    Card described = description.cards().stream().findFirst().orElse(NO_CARD);
    // Settings for one of the other cards say nothing about this one.
    Card own =
        Stream.concat(
                expected.stream().filter(described::is),
                expected.stream().filter(it -> description.cards().stream().noneMatch(it::is)))
            .findFirst()
            .orElse(NO_CARD);
    return new Card("", described.mac(), "").or(own).or(described);
  }

  private boolean hasRead() {
    return report.first("system").isPresent();
  }

  private void checkDescription() {
    if (!description.unread().isEmpty()) {
      warnings.add(
          "vmft does not take these settings, so the system will lack what they give it: "
              + DescriptionFile.printable(
                  "%.500s".formatted(String.join(", ", description.unread()))));
    }
    if (!hasRead()) {
      warnings.add(
          "vmft cannot read its /etc, which may be encrypted or on a thin volume, and so has not checked fstab and the network's settings"
              + (card().name().isEmpty()
                  ? ". If those name a card, give that to --card-name"
                  : ""));
    }
  }

  private void checkDrivers() {
    List<String> needed =
        bootDrive.bus() == Drive.Bus.SCSI
            ? List.of("virtio_pci", "virtio_scsi", "sd_mod")
            : List.of("virtio_pci", "virtio_blk");
    List<String> found = List.of(report.first("drivers").orElse("").split(" "));
    String missing = String.join(", ", needed.stream().filter(it -> !found.contains(it)).toList());
    String remedy =
        "add that to it on the old hypervisor, with /etc/initramfs-tools/modules or dracut --add-drivers"
            + (found.contains("virtio_scsi") ? orAsScsi() : "");
    if (missing.isEmpty()) {
      return;
    } else if (found.contains("complete")) {
      obstacles.add("the initrd of %s lacks %s; %s".formatted(kernel(), missing, remedy));
    } else {
      warnings.add(
          "vmft cannot tell whether %s has %s. If it finds no disk, %s"
              .formatted(kernel(), missing, remedy));
    }
  }

  /** The remedy for a bare disk that was a SCSI disk. */
  private String orAsScsi() {
    return description.disks().isEmpty()
        ? ", or name the machine's description instead of its disk, such as Proxmox's 100.conf"
        : "";
  }

  private void checkMounts() {
    report
        .first("root")
        .filter(it -> devices.find(it) == Answer.MISSING)
        .ifPresent(it ->
            obstacles.add(
                "its kernel has root=%s, which the machine lacks; change that%s"
                    .formatted(it, orAsScsi())));
    for (List<String> line : report.fields("fstab", 4)) {
      String source = line.get(0);
      Answer answer = devices.find(source);
      boolean isOptional =
          line.get(2).equals("swap")
              || line.get(3).matches("(.*,)?(nofail|noauto|_netdev|x-systemd.automount)(,.*)?");
      if (answer == Answer.FOUND
          || line.get(1).equals("/")
          || line.get(3).matches("(.*,)?r?bind(,.*)?")
          || (isOptional && source.matches("/dev/(sr\\d|cdrom|fd\\d|dvd).*"))) {
        continue;
      }
      String what = "its /etc/fstab has %s for %s".formatted(source, line.get(1));
      if (answer == Answer.UNKNOWN) {
        warnings.add(what + ", which vmft cannot look for");
      } else if (isOptional) {
        warnings.add(what + ", which the machine lacks; it boots without that");
      } else {
        obstacles.add(
            what + ", which the machine lacks; change that line or add nofail" + orAsScsi());
      }
    }
  }

  private void checkRememberedDisks() {
    for (String disk : report.all("grub-pc")) {
      if (devices.find(disk) == Answer.MISSING) {
        warnings.add(
            "the package grub-pc remembers the disk %s, which the machine lacks, so its next update fails; type dpkg-reconfigure grub-pc in the guest%s"
                .formatted(disk, orAsScsi()));
      }
    }
    for (String id : report.all("lvm-device")) {
      if (drives.all().stream()
          .map(Drive::labels)
          .flatMap(it -> Stream.of(it.serial(), it.wwn(), it.id()))
          .noneMatch(it -> !it.isEmpty() && id.contains(it))) {
        warnings.add(
            "LVM admits a disk by the name %s, which the machine lacks; if a volume is missing, type lvmdevices --update in the guest"
                .formatted(id));
      }
    }
  }

  private void checkCards() {
    Card card = card();
    Card first = description.cards().stream().findFirst().orElse(card);
    List<Card> further = new ArrayList<>();
    for (Card other :
        Stream.concat(expected.stream(), description.cards().stream().skip(1)).toList()) {
      if (!other.is(card) && !other.is(first) && further.stream().noneMatch(other::is)) {
        further.add(other);
        warnings.add(
            "the machine gets one network card, and so lacks %s"
                .formatted(
                    DescriptionFile.printable(
                            other.name().isEmpty() ? "a further one " + other.mac() : other.name())
                        .strip()));
      }
    }
    expected.stream()
        .filter(it -> it.is(card) && !it.mac().isEmpty() && !it.mac().equals(card.mac()))
        .forEach(it ->
            warnings.add(
                "its settings expect the MAC address %s; add --mac %1$s".formatted(it.mac())));
    if (!card.name().isEmpty() && !CardName.isPossible(card.name())) {
      warnings.add(
          "vmft cannot give its network card the name %.40s; change its settings to %s"
              .formatted(DescriptionFile.printable(card.name()), CardName.USUAL.text()));
    }
  }

  private void checkCloudInit() {
    boolean isMade = drives.named(CloudInitDrive.NAME).isPresent();
    long found =
        report.all("device").stream()
            .filter(it -> it.matches("(?i).* LABEL_ENC=(cidata|config-2)( .*)?"))
            .count();
    String state = report.first("cloud-init").orElse("");
    if (isMade && found > 1) {
      obstacles.add("it has a drive for cloud-init already; leave out --cloud-init and --ssh-key");
    } else if (isMade && state.isEmpty() && hasRead()) {
      obstacles.add("cloud-init does not run in it; leave out --cloud-init and --ssh-key");
    } else if (isMade && !state.matches("fresh|")) {
      warnings.add("cloud-init will take it for a new machine, and replace its ssh host keys");
    } else if (found == 0 && state.equals("fresh")) {
      warnings.add(
          "cloud-init has not set it up yet, so it may have no login; add --ssh-key ~/.ssh/id_ed25519.pub");
    } else if (found == 0 && state.equals("drive")) {
      warnings.add(
          "cloud-init has set it up from a drive that the machine lacks, and may replace its ssh host keys and its address; create /etc/cloud/cloud-init.disabled first%s"
              .formatted(orAsScsi()));
    }
  }
}
