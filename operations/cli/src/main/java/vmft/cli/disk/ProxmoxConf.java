package vmft.cli.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static vmft.cli.disk.VmDescription.number;
import static vmft.cli.disk.VmDescription.unexpected;

import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.cli.disk.VmDescription.Card;
import vmft.cli.disk.VmDescription.Disk;
import vmft.cli.disk.VmDescription.Medium;
import vmft.device.disk.Drive.Bus;

/** Reads a file of Proxmox's {@code /etc/pve/qemu-server}, or the output of {@code qm config}. */
final class ProxmoxConf {
  private static final Pattern SETTING = Pattern.compile("([a-z][\\w-]{0,40}):\\s*(.*)");

  /** The buses, in the order in which Linux usually finds their disks. */
  private static final List<String> BUSES = List.of("scsi", "sata", "ide", "virtio");

  private static final String DISK = "(scsi|sata|ide|virtio)\\d{1,2}";

  /** Settings that are read, or that concern only the hypervisor or the speed. */
  private static final String HARMLESS =
      DISK
          + "|(net|ipconfig|serial|unused|numa)\\d{1,3}|acpi|affinity|agent|allow-ksm|arch|audio0|autostart|balloon|bios|boot"
          + "|bootdisk|ci[a-z]+|cores|cpu|cpulimit|cpuunits|description|digest|efidisk0|freeze|hookscript|hotplug|hugepages"
          + "|keephugepages|keyboard|kvm|lock|machine|memory|meta|migrate_\\w+|name|nameserver|numa|onboot|ostype|parent|protection"
          + "|reboot|rng0|running[\\w-]+|scsihw|searchdomain|shares|smbios1|smp|sockets|spice_enhancements|sshkeys|startup|tablet"
          + "|tags|tdf|template|vcpus|vga|vmgenid|vmstatestorage|watchdog|cdrom";

  /** The slot of {@code net0}; the next cards follow it. */
  private static final int FIRST_CARD_SLOT = 18;

  private static final int CARDS_ON_FIRST_BUS = 6;

  private final Map<String, String> settings = new LinkedHashMap<>();
  private final List<String> unread = new ArrayList<>();

  private ProxmoxConf() {}

  /**
   * @throws IllegalArgumentException with one line for the operator
   */
  static VmDescription parse(String text) {
    ProxmoxConf conf = new ProxmoxConf();
    // Snapshots and pending changes follow the present settings.
    for (String line :
        text.lines().map(String::strip).takeWhile(it -> !it.startsWith("[")).toList()) {
      Matcher setting = SETTING.matcher(line);
      if (setting.matches()) {
        conf.settings.put(setting.group(1), setting.group(2));
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        throw unexpected("a setting of Proxmox", "KEY: VALUE", line);
      }
    }
    return conf.description();
  }

  private VmDescription description() {
    if (settings.containsKey("rootfs")) {
      throw new IllegalArgumentException("expected a virtual machine, found a container of LXC");
    } else if (!settings.getOrDefault("arch", "x86_64").equals("x86_64")) {
      throw unexpected("arch", "x86_64", settings.get("arch"));
    }
    settings.forEach((key, value) -> {
      if (!key.matches(HARMLESS) && !(key.equals("localtime") && value.equals("0"))) {
        unread.add(key);
      }
    });
    List<Disk> disks = keys(DISK).flatMap(it -> disk(it).stream()).toList();
    Map<String, String> memory = parts("memory", "current");
    Map<String, String> smbios = parts("smbios1", "uuid");
    noteParts("smbios1", smbios, "serial|manufacturer|product|sku|family");
    long processors =
        (long) number("cores", settings.getOrDefault("cores", "1"))
            * number("sockets", settings.getOrDefault("sockets", "1"));
    return new VmDescription(
        Optional.ofNullable(settings.get("name")),
        Optional.ofNullable(memory.get("current")).map(it -> number("memory", it)),
        Optional.of(number("vcpus", settings.getOrDefault("vcpus", Long.toString(processors)))),
        Optional.ofNullable(smbios.get("uuid")),
        disks,
        Stream.of(
                parts("boot", "legacy")
                    .getOrDefault("order", settings.getOrDefault("bootdisk", ""))
                    .split(";"))
            .filter(name ->
                disks.stream().anyMatch(it -> it.name().equals(name) && it.medium() == Medium.DISK))
            .findFirst(),
        Optional.of(settings.getOrDefault("bios", "").equals("ovmf") ? "uefi" : "bios"),
        keys("net\\d{1,2}").map(this::card).toList(),
        unread);
  }

  private Stream<String> keys(String pattern) {
    return settings.keySet().stream()
        .filter(it -> it.matches(pattern))
        .sorted(
            Comparator.comparingInt((String it) -> BUSES.indexOf(it.replaceAll("\\d", "")))
                .thenComparingInt(ProxmoxConf::numberOf));
  }

  private static int numberOf(String key) {
    return Integer.parseInt(key.replaceAll("\\D", ""));
  }

  /**
   * Splits a value such as {@code local:vm-100-disk-0,size=32G}.
   *
   * @param usual the key of a part that has none
   */
  private Map<String, String> parts(String key, String usual) {
    Map<String, String> parts = new LinkedHashMap<>();
    for (String part : settings.getOrDefault(key, "").split(",", -1)) {
      String[] sides = part.strip().split("=", 2);
      if (!sides[0].isEmpty()) {
        parts.put(sides.length == 1 ? usual : sides[0], sides[sides.length - 1]);
      }
    }
    return parts;
  }

  private void noteParts(String key, Map<String, String> parts, String pattern) {
    parts.keySet().stream()
        .filter(it -> it.matches(pattern))
        .forEach(it -> unread.add(it + " of " + key));
  }

  /** Empty for a drive without a CD. */
  private Optional<Disk> disk(String key) {
    Map<String, String> parts = parts(key, "file");
    String source = parts.getOrDefault("file", parts.getOrDefault("volume", "none"));
    if (source.matches("none|cdrom")) {
      return Optional.empty();
    }
    noteParts(key, parts, "vendor|product|model|scsiblock|shared");
    Medium medium =
        source.matches(".*[:-]cloudinit(\\.\\w+)?")
            ? Medium.CLOUD_INIT
            : parts.getOrDefault("media", "").equals("cdrom") ? Medium.CD : Medium.DISK;
    Bus bus = key.startsWith("virtio") ? Bus.VIRTIO : Bus.SCSI;
    String serial = URLDecoder.decode(parts.getOrDefault("serial", "").replace("+", "%2B"), UTF_8);
    return Optional.of(
        new Disk(
            key,
            medium,
            bus,
            medium == Medium.DISK && !parts.getOrDefault("ro", "").matches("1|on|yes|true"),
            VmDescription.labels(bus, serial, "drive-" + key, parts.getOrDefault("wwn", "")),
            source,
            // Storage without files has raw volumes.
            parts
                .getOrDefault(
                    "format",
                    source.matches(".*\\.(qcow2|vmdk)") || !source.contains(":") ? "" : "raw")
                .equals("raw"),
            medium == Medium.DISK ? bytes(parts.getOrDefault("size", "")) : 0));
  }

  /** Returns 0 for a size in another form than 32G. */
  private static long bytes(String size) {
    Matcher parts = Pattern.compile("(\\d{1,6})([KMGT])|(\\d{1,18})").matcher(size);
    if (!parts.matches()) {
      return 0;
    }
    return parts.group(3) != null
        ? Long.parseLong(size)
        : Long.parseLong(parts.group(1)) << 10 * ("KMGT".indexOf(parts.group(2)) + 1);
  }

  private Card card(String key) {
    Map<String, String> parts = parts(key, "model");
    noteParts(key, parts, "tag|trunks|link_down");
    int number = numberOf(key);
    boolean isQ35 = settings.getOrDefault("machine", "").contains("q35");
    return new Card(
        number < CARDS_ON_FIRST_BUS ? (isQ35 ? "enp6s" : "ens") + (FIRST_CARD_SLOT + number) : "",
        parts.values().stream()
            .filter(it -> it.matches("\\w\\w(:\\w\\w){5}"))
            .findFirst()
            .orElse(""),
        parts("ipconfig" + number, "ip").getOrDefault("ip", "").replaceFirst("/.*", ""));
  }
}
