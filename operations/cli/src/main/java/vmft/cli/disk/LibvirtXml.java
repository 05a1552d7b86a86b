package vmft.cli.disk;

import static vmft.cli.disk.VmDescription.number;
import static vmft.cli.disk.VmDescription.unexpected;
import static vmft.cli.disk.Xml.given;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.cli.disk.VmDescription.Card;
import vmft.cli.disk.VmDescription.Disk;
import vmft.cli.disk.VmDescription.Medium;
import vmft.device.disk.Drive.Bus;

/** Reads the output of libvirt's {@code virsh dumpxml}. */
final class LibvirtXml {
  /** Devices that are read, that vmft has, or that a server does not need. */
  private static final String HARMLESS =
      "disk|interface|emulator|controller|serial|console|channel|input|graphics|video|sound|audio"
          + "|redirdev|redirfilter|hub|memballoon|rng|watchdog|panic|iommu|lease";

  private static final List<String> BUSES = List.of("scsi", "sata", "ide", "usb", "virtio");

  private LibvirtXml() {}

  /**
   * @throws IllegalArgumentException with one line for the operator
   */
  static VmDescription parse(Xml domain) {
    String architecture = domain.attribute("os/type", "arch");
    if (!architecture.matches("x86_64|")) {
      throw unexpected("arch", "x86_64", architecture);
    }
    List<String> unread = new ArrayList<>();
    for (String path :
        List.of(
            "devices/(?!(" + HARMLESS + ")$).*",
            "os/kernel|initrd|cmdline",
            "devices/disk/vendor|product|shareable",
            "devices/interface/vlan",
            "sysinfo|commandline")) {
      domain.all(path).forEach(it -> unread.add("<" + it.name() + ">"));
    }
    if (domain.attribute("clock", "offset").matches("localtime|timezone")) {
      unread.add("the offset of <clock>");
    }
    List<Xml> disks =
        domain.all("devices/disk").stream()
            .filter(it -> !it.attribute("device").equals("floppy") && !source(it).isEmpty())
            .sorted(
                Comparator.comparingInt((Xml it) -> BUSES.indexOf(bus(it)))
                    .thenComparing(it -> address(it, "controller", "bus", "slot", "target", "unit"))
                    .thenComparingInt(it -> nameOf(it).length())
                    .thenComparing(LibvirtXml::nameOf))
            .toList();
    boolean isUefi =
        domain.attribute("os", "firmware").equals("efi")
            || domain.attribute("os/loader", "type").equals("pflash");
    return new VmDescription(
        given(domain.text("name")),
        given(domain.text("memory")).map(it -> mebibytes(it, domain.attribute("memory", "unit"))),
        given(domain.attribute("vcpu", "current"))
            .or(() -> given(domain.text("vcpu")))
            .map(it -> number("<vcpu>", it)),
        given(domain.text("uuid")),
        disks.stream().map(LibvirtXml::disk).toList(),
        bootDisk(domain, disks),
        Optional.of(isUefi ? "uefi" : "bios"),
        domain.all("devices/interface").stream().map(LibvirtXml::card).toList(),
        unread.stream().distinct().toList());
  }

  /** Returns the disk with the lowest boot order, or else the first one in the file. */
  private static Optional<String> bootDisk(Xml domain, List<Xml> disks) {
    return domain.all("devices/disk").stream()
        .filter(it -> disks.contains(it) && !it.attribute("device").equals("cdrom"))
        .min(
            Comparator.comparingInt(it ->
                given(it.attribute("boot", "order"))
                    .map(order -> number("<boot>", order))
                    .orElse(Integer.MAX_VALUE)))
        .map(LibvirtXml::nameOf);
  }

  private static int mebibytes(String amount, String unit) {
    String lower = given(unit).orElse("k").toLowerCase(Locale.ROOT);
    if (!amount.matches("\\d{1,15}") || !lower.matches("b|bytes?|[kmgt](i?b)?")) {
      throw unexpected("<memory>", "a size", amount + " " + unit);
    }
    double bytes =
        Long.parseLong(amount)
            * Math.pow(lower.matches("[kmgt]b") ? 1000 : 1024, "bkmgt".indexOf(lower.charAt(0)));
    return (int) Math.ceil(bytes / (1 << 20));
  }

  private static String nameOf(Xml disk) {
    return disk.attribute("target", "dev");
  }

  private static String bus(Xml disk) {
    return given(disk.attribute("target", "bus"))
        .orElse(
            nameOf(disk).startsWith("vd")
                ? "virtio"
                : nameOf(disk).startsWith("sd") ? "scsi" : "ide");
  }

  private static String source(Xml disk) {
    return disk.attribute("source", "file|dev|volume|name|dir");
  }

  /** Returns numbers of a device's address as a text that sorts as they do. */
  private static String address(Xml device, String... parts) {
    return Stream.of(parts).map(it -> "%05d".formatted(part(device, it))).toList().toString();
  }

  private static int part(Xml device, String name) {
    String value = given(device.attribute("address", name)).orElse("0");
    if (!value.matches("0x\\p{XDigit}{1,4}|\\d{1,5}")) {
      throw unexpected("the %s of an <address>".formatted(name), "a number", value);
    }
    return value.startsWith("0x")
        ? Integer.parseInt(value.substring(2), 16)
        : Integer.parseInt(value);
  }

  private static Disk disk(Xml disk) {
    String name = nameOf(disk);
    if (!name.matches("[a-z]{3,6}")) {
      throw unexpected("<target> of a disk", "a name such as vda", name);
    }
    String sector = given(disk.attribute("blockio", "logical_block_size")).orElse("512");
    if (!sector.equals("512")) {
      throw unexpected("disk " + name, "sectors of 512 bytes", sector);
    }
    for (String path : List.of("encryption", "source/encryption|slices")) {
      if (disk.first(path).isPresent()) {
        throw new IllegalArgumentException(
            "disk %s: vmft cannot read <%s>; make a plain image with qemu-img convert, and delete that element"
                .formatted(name, disk.first(path).get().name()));
      }
    }
    Bus bus = bus(disk).equals("virtio") ? Bus.VIRTIO : Bus.SCSI;
    boolean isCd = disk.attribute("device").equals("cdrom");
    // Without an address, libvirt gives each controller seven units.
    int index = name.charAt(name.length() - 1) - 'a';
    String id =
        disk.first("address").isEmpty()
            ? "drive-scsi%d-0-0-%d".formatted(index / 7, index % 7)
            : "drive-scsi%d-%d-%d-%d"
                .formatted(
                    part(disk, "controller"),
                    part(disk, "bus"),
                    part(disk, "target"),
                    part(disk, "unit"));
    String alias = disk.attribute("alias", "name");
    return new Disk(
        name,
        !isCd
            ? Medium.DISK
            : source(disk).matches("(?i).*(cloud-?init|cidata|seed)[^/]*")
                ? Medium.CLOUD_INIT
                : Medium.CD,
        bus,
        !isCd && disk.first("readonly").isEmpty(),
        VmDescription.labels(
            bus,
            disk.text("serial"),
            alias.matches("ua-[\\w-]{1,27}")
                ? "drive-" + alias
                : bus(disk).equals("scsi") ? id : "drive-" + name,
            disk.text("wwn")),
        source(disk),
        disk.attribute("driver", "type").equals("raw"),
        0);
  }

  /** A card on the first bus is named after its slot, and one behind a port after that. */
  private static Card card(Xml card) {
    int bus = part(card, "bus");
    int slot = part(card, "slot");
    String name =
        !card.attribute("address", "type").equals("pci") || bus + slot == 0
            ? ""
            : bus == 0 ? "ens" + slot : "enp%ds%d".formatted(bus, slot);
    return new Card(
        given(card.attribute("acpi", "index")).map(it -> "eno" + it).orElse(name),
        card.attribute("mac", "address"),
        "");
  }
}
