package vmft.machine;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import vmft.device.Words;
import vmft.device.disk.Drive;
import vmft.device.disk.Drives;

/**
 * The board's virtio slots, which QEMU calls {@code virtio-mmio-bus.0} to {@code .7}.
 *
 * @param devices by slot. Slots beyond the list are empty, and so are those of optional devices
 *     that the machine does not have
 * @param legacy whether the slots speak version 1 of the transport, from before virtio 1.0, as
 *     QEMU's do by default
 * @param pci present if the devices are on a PCI bus instead, as stock kernels expect. Such a board
 *     also has a power button, and takes its kernel from a boot loader
 */
public record VirtioSlots(List<Kind> devices, boolean legacy, Optional<CardName> pci) {
  public static final int COUNT = 8;
  public static final int PCI_COUNT = 16;
  public static final String SYNTAX = "[legacy,|pci=CARD,]DEVICE[,DEVICE]...";

  /** The disk comes first: small kernels look for it only there. */
  public static final VirtioSlots DEFAULT =
      new VirtioSlots(List.of(Kind.DISK, Kind.NET, Kind.RNG, Kind.CONSOLE), false);

  /** The default slots plus a balloon, for guests that report their free memory. */
  public static final VirtioSlots WITH_BALLOON = parse(DEFAULT.text() + ",balloon");

  private static final String LEGACY = "legacy";
  private static final String PCI = "pci=";

  /** What a slot may hold. */
  public enum Kind {
    DISK,
    NET,
    RNG,
    CONSOLE,
    BALLOON,
    SCSI,
    NONE
  }

  /**
   * @throws IllegalArgumentException with a message for the user
   */
  public VirtioSlots {
    devices = List.copyOf(devices);
    int most = pci.isPresent() ? PCI_COUNT : COUNT;
    if (devices.size() > most) {
      throw new IllegalArgumentException(
          "virtio slots: expected at most " + most + ", found " + devices.size());
    }
    if (legacy && pci.isPresent()) {
      throw new IllegalArgumentException("virtio slots: expected legacy or pci, found both");
    }
    for (Kind kind : devices) {
      if (kind != Kind.NONE && kind != Kind.DISK && Collections.frequency(devices, kind) > 1) {
        throw new IllegalArgumentException(
            "virtio slots: expected one " + Words.of(kind) + ", found several");
      }
    }
  }

  /** Slots without a PCI bus. */
  public VirtioSlots(List<Kind> devices, boolean legacy) {
    this(devices, legacy, Optional.empty());
  }

  /** Returns these devices on a PCI bus. */
  public VirtioSlots onPci(CardName card) {
    return new VirtioSlots(devices, legacy, Optional.of(card));
  }

  /** The slot of a device; negative if it has none. */
  public int of(Kind kind) {
    return devices.indexOf(kind);
  }

  /** The slots of the first disk, the second, and so on. */
  List<Integer> disks() {
    return IntStream.range(0, devices.size())
        .filter(i -> devices.get(i) == Kind.DISK)
        .boxed()
        .toList();
  }

  /** Returns these slots with what the drives need, in the place of the first disk's. */
  public VirtioSlots forDrives(Drives drives) {
    List<Kind> all = new ArrayList<>(devices);
    all.remove(Kind.DISK);
    all.addAll(0, Collections.nCopies(drives.on(Drive.Bus.VIRTIO).size(), Kind.DISK));
    if (!drives.on(Drive.Bus.SCSI).isEmpty()) {
      all.addFirst(Kind.SCSI);
    }
    return new VirtioSlots(all, legacy, pci);
  }

  /** Returns these slots, followed by this many more for disks. */
  public VirtioSlots withMoreDisks(int number) {
    return new VirtioSlots(
        Stream.concat(devices.stream(), Collections.nCopies(number, Kind.DISK).stream()).toList(),
        legacy,
        pci);
  }

  /**
   * Parses what {@link #text} returned.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  public static VirtioSlots parse(String text) {
    List<String> words = new ArrayList<>(List.of(text.split(",", -1)));
    boolean legacy = words.remove(LEGACY);
    Optional<CardName> pci =
        text.startsWith(PCI)
            ? Optional.of(new CardName(words.remove(0).substring(PCI.length())))
            : Optional.empty();
    List<Kind> devices =
        words.stream().map(word -> Words.parse("virtio slots", Kind.class, word)).toList();
    return new VirtioSlots(devices, legacy, pci);
  }

  /** Returns the slots as the command line takes them: {@code disk,net,rng,console}. */
  public String text() {
    List<String> words = new ArrayList<>(devices.stream().map(Words::of).toList());
    if (legacy) {
      words.add(0, LEGACY);
    }
    pci.ifPresent(card -> words.add(0, PCI + card.text()));
    return String.join(",", words);
  }
}
