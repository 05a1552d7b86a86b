package vmft.host.records;

/** What an operator can choose about a machine. */
public enum Setting {
  /** The digests of the guest's files. */
  GUEST("the guest"),
  MEMORY("--memory"),
  HARTS("--smp"),
  CPU("--cpu"),
  ENGINE("--engine"),
  MAC("--mac"),
  APPEND("--append"),
  NO_REBOOT("--no-reboot"),
  CONSOLE_DEVICE("--console-device"),
  VIRTIO("--virtio"),
  /** An image that never changes, the address of a shared disk, or {@link #SEPARATE_DISKS}. */
  DISK("--disk"),
  DISK_READS("--disk-reads"),
  /** A {@link VolumeSetting}. */
  VOLUME("--volume"),
  /** Published ports, separated by blanks. */
  PUBLISH("--publish"),
  SWITCH("--switch"),
  BRIDGE("--bridge"),
  /** {@link #DHCP}, or addresses. Blanks separate these, and those of the next two settings. */
  ADDRESS("--address"),
  GATEWAY("--gateway"),
  DNS("--dns"),
  SEMIHOSTING("--semihosting"),
  /** What the guest runs, with the digest of each image; only for a guest with services. */
  SERVICES("the services"),
  /** {@link #YES} if each replica keeps a store. */
  DURABLE("--durable"),
  /** A {@link TimeSpan}: how far back the stores reach. */
  KEEP("--keep"),
  /**
   * The {@link vmft.net.address.Lan} that the host of {@code vmft up} has derived for an address
   * without a bridge. Release 1.0.0 does not know this setting, and so never runs the machine
   * without its network.
   */
  LAN("--address"),
  /** {@link #YES} if a dead guest stands still instead of booting again. */
  KEEP_DEAD("--keep-dead"),
  // These settings apply if the guest is a disk. The card's name replaces the one in VIRTIO.
  BOOT_ENTRY("--boot-entry"),
  CARD_NAME("--card-name"),
  /** How the volume is divided into disks; see {@link vmft.device.disk.Drives#text}. */
  DRIVES("its disks"),
  UUID("its UUID"),
  /** The wanted {@link DiskSizes}. Only a request has this setting. */
  DISK_SIZES("--disk-size"),
  /** A {@link BootWish}. Only a request has this setting; a blueprint has it in {@link #APPEND}. */
  WISH("its release");

  public static final String YES = "yes";
  public static final String NO = "no";
  public static final String DHCP = "dhcp";

  /** Each host names a disk server of its own. */
  public static final String SEPARATE_DISKS = "separate";

  private final String option;

  Setting(String option) {
    this.option = option;
  }

  /** How operators know it. */
  public String option() {
    return option;
  }
}
