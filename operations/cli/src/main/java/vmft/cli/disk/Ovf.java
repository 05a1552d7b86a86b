package vmft.cli.disk;

import static vmft.cli.disk.VmDescription.number;
import static vmft.cli.disk.VmDescription.unexpected;
import static vmft.cli.disk.Xml.given;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import vmft.cli.disk.VmDescription.Card;
import vmft.cli.disk.VmDescription.Disk;
import vmft.cli.disk.VmDescription.Medium;
import vmft.device.disk.Drive;

/**
 * Reads the Open Virtualization Format (DSP0243), as VMware and VirtualBox write it. Their
 * controllers all become virtio-scsi, so that the first disk stays {@code /dev/sda}.
 */
record Ovf(Xml envelope, Xml system, List<Xml> items) {
  // Types of resources
  private static final String PROCESSORS = "3";
  private static final String MEMORY = "4";
  private static final String CARD = "10";
  private static final String DISK = "17";

  /** Those, controllers, drives for CDs and floppies, ports, and cards for pictures and sound. */
  private static final String HARMLESS = "1|3|4|5|6|10|14|15|16|17|20|21|22|23|24|35";

  /**
   * @throws IllegalArgumentException with one line for the operator
   */
  static VmDescription parse(Xml envelope) {
    List<Xml> systems = envelope.all("VirtualSystem|Content");
    if (systems.size() != 1) {
      throw new IllegalArgumentException(
          "expected one virtual machine in the OVF; unpack the archive with tar, and name a disk");
    }
    // An item for another configuration than the default names that.
    String usual =
        envelope.all("DeploymentOptionSection/Configuration").stream()
            .max(Comparator.comparing(it -> it.attribute("default").equals("true")))
            .map(it -> it.attribute("id"))
            .orElse("");
    List<Xml> items =
        systems.getFirst().first("VirtualHardwareSection").stream()
            .flatMap(it -> it.all("Item|StorageItem|EthernetPortItem").stream())
            .filter(it -> it.attribute("bound").matches("normal|"))
            .filter(it ->
                it.attribute("configuration").isEmpty()
                    || List.of(it.attribute("configuration").split(" ")).contains(usual))
            .toList();
    return new Ovf(envelope, systems.getFirst(), items).description();
  }

  private List<Xml> items(String type) {
    return items.stream().filter(it -> it.text("ResourceType").matches(type)).toList();
  }

  private VmDescription description() {
    List<Disk> disks = new ArrayList<>();
    items(DISK).stream()
        .sorted(Comparator.comparing(this::place))
        .forEach(it -> disks.add(disk("sd" + (char) ('a' + disks.size()), it)));
    List<String> unread = new ArrayList<>();
    items("(?!(" + HARMLESS + ")$).*")
        .forEach(it -> unread.add(it.text("ElementName|Caption|ResourceType")));
    if (system.first("ProductSection/Property").isPresent()) {
      unread.add("the properties of its <ProductSection>");
    }
    Optional<Xml> hardware = system.first("VirtualHardwareSection");
    boolean isUefi =
        hardware.map(it -> setting(it, "firmware")).orElse("").equals("efi")
            || system.attribute("Machine/Hardware/Firmware", "type").startsWith("EFI");
    List<Xml> cards = items(CARD);
    return new VmDescription(
        given(system.text("Name")).or(() -> given(system.attribute("id"))),
        items(MEMORY).stream().map(Ovf::mebibytes).reduce((_, last) -> last),
        items(PROCESSORS).stream()
            .map(it -> number("processors", it.text("VirtualQuantity")))
            .reduce((_, last) -> last),
        given(hardware.map(it -> setting(it, "uuid")).orElse(""))
            .or(() -> given(system.attribute("Machine/Hardware", "uuid")))
            .or(() -> given(system.attribute("Machine", "uuid"))),
        disks,
        Optional.empty(),
        Optional.of(isUefi ? "uefi" : "bios"),
        cards.stream().map(it -> card(it, cards.indexOf(it))).toList(),
        unread);
  }

  /** Returns one of VMware's own settings; empty if there is none. */
  private static String setting(Xml parent, String key) {
    return parent.all("Config").stream()
        .filter(it -> it.attribute("key").equals(key))
        .map(it -> it.attribute("value"))
        .findFirst()
        .orElse("");
  }

  /** Returns a text that sorts disks by their controllers and units. */
  private String place(Xml disk) {
    int controller =
        items.stream().map(it -> it.text("InstanceI[Dd]")).toList().indexOf(disk.text("Parent"));
    return "%5d%5s".formatted(controller, disk.text("AddressOnParent"));
  }

  private static int mebibytes(Xml item) {
    int amount = number("memory", item.text("VirtualQuantity"));
    String unit = item.text("AllocationUnits").toLowerCase(Locale.ROOT).replace(" ", "");
    return switch (unit) {
      case "byte*2^10", "kilobytes" -> Math.ceilDiv(amount, 1024);
      case "byte*2^20", "megabytes", "mb", "" -> amount;
      case "byte*2^30", "gigabytes" -> Math.clamp(1024L * amount, 0, Integer.MAX_VALUE);
      default -> throw unexpected("memory", "a unit such as byte * 2^20", unit);
    };
  }

  private Disk disk(String name, Xml item) {
    String id = item.text("HostResource").replaceFirst(".*/", "");
    String reference =
        find("DiskSection/Disk", "diskId", id).map(it -> it.attribute("fileRef")).orElse(id);
    // A compressed or split file counts as missing, so the operator is asked for a plain one.
    Optional<Xml> file =
        find("References/File", "id", reference)
            .filter(it ->
                it.attribute("compression").matches("identity|")
                    && it.attribute("chunkSize").isEmpty());
    return new Disk(
        name,
        Medium.DISK,
        Drive.Bus.SCSI,
        true,
        VmDescription.labels(Drive.Bus.SCSI, "", "drive-" + name, ""),
        file.map(it -> it.attribute("href")).orElse(""),
        false,
        0);
  }

  private Optional<Xml> find(String path, String attribute, String value) {
    return envelope.all(path).stream()
        .filter(it -> it.attribute(attribute).equals(value))
        .findFirst();
  }

  private Card card(Xml item, int number) {
    List<String> ofVirtualBox =
        system.all("Machine/Hardware/Network/Adapter").stream()
            .filter(it -> it.attribute("enabled").equals("true"))
            .map(it -> it.attribute("MACAddress"))
            .toList();
    String slot = setting(item, "slotInfo.pciSlotNumber");
    String mac =
        given(item.text("Address"))
            .orElse(number < ofVirtualBox.size() ? ofVirtualBox.get(number) : "");
    return new Card(
        !slot.isEmpty() ? "ens" + slot : number == 0 && !ofVirtualBox.isEmpty() ? "enp0s3" : "",
        mac.replaceAll("[:-]", "").replaceAll("(..)(?!$)", "$1:"),
        "");
  }
}
