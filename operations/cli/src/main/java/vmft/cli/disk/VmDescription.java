package vmft.cli.disk;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import vmft.device.disk.Drive;

/**
 * The hardware that another hypervisor has given a virtual machine. Its file is hostile input.
 *
 * @param disks in the order in which Linux has found them
 * @param bootDisk the name of the first one that the firmware tries
 * @param firmware {@code bios} or {@code uefi}
 * @param cards vmft gives it the first one
 * @param unread the settings that vmft does not take, and that may matter to the system
 */
public record VmDescription(
    Optional<String> name,
    Optional<Integer> memoryMiB,
    Optional<Integer> processors,
    Optional<String> uuid,
    List<Disk> disks,
    Optional<String> bootDisk,
    Optional<String> firmware,
    List<Card> cards,
    List<String> unread) {

  /** What happens if the file of a disk is missing. */
  public enum Medium {
    DISK,
    /** A CD without which cloud-init would take the machine for a new one. */
    CLOUD_INIT,
    /** Any other CD, which is left out then. */
    CD
  }

  /**
   * A disk, or a CD.
   *
   * @param name as in the description, such as {@code scsi0} or {@code vda}
   * @param source where the other hypervisor has found its data
   * @param isRaw whether the description says that the data has no header
   * @param statedBytes its size by the description; 0 if that has none
   */
  public record Disk(
      String name,
      Medium medium,
      Drive.Bus bus,
      boolean writable,
      Drive.Labels labels,
      String source,
      boolean isRaw,
      long statedBytes) {}

  /**
   * A network card. Each part is empty if it is unknown.
   *
   * @param name that systemd derives from its slot
   * @param mac in lower case
   * @param address its static IPv4 address, or {@link #DHCP}
   */
  public record Card(String name, String mac, String address) {
    public static final String DHCP = "dhcp";

    public Card {
      mac = mac.toLowerCase(Locale.ROOT);
    }

    boolean is(Card other) {
      return (!name.isEmpty() && name.equals(other.name))
          || (!mac.isEmpty() && mac.equals(other.mac));
    }

    /** Returns this card, with the other's parts where it has none. */
    Card or(Card other) {
      return new Card(
          name.isEmpty() ? other.name : name,
          mac.isEmpty() ? other.mac : mac,
          address.isEmpty() ? other.address : address);
    }
  }

  /** What is known of a disk that comes without a description. */
  static VmDescription ofBareDisk() {
    return new VmDescription(
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        List.of());
  }

  /**
   * Returns a disk's labels as udev would write them, which replaces other characters.
   *
   * @param id of a SCSI disk without a serial
   */
  static Drive.Labels labels(Drive.Bus bus, String serial, String id, String wwn) {
    String plain = serial.strip().replaceAll("[^" + Drive.Labels.CHARACTERS + "]", "_");
    String shortened = plain.substring(0, Math.min(plain.length(), 20));
    return bus == Drive.Bus.VIRTIO
        ? new Drive.Labels(shortened, "", "")
        : new Drive.Labels(
            plain,
            plain.isEmpty() ? id : shortened,
            wwn.toLowerCase(Locale.ROOT).replaceFirst("^0x", ""));
  }

  /**
   * @throws IllegalArgumentException unless the text is a small positive number
   */
  static int number(String what, String text) {
    if (!text.matches("0*[1-9]\\d{0,8}")) {
      throw unexpected(what, "a positive number", text);
    }
    return Integer.parseInt(text);
  }

  static IllegalArgumentException unexpected(String what, String expected, String found) {
    return new IllegalArgumentException(
        "%s: expected %s, found '%.80s'".formatted(what, expected, found));
  }
}
