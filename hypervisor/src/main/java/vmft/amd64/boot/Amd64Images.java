package vmft.amd64.boot;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import vmft.amd64.Boot;
import vmft.amd64.MemoryMap;
import vmft.core.VmftException;
import vmft.engine.AddressRange;
import vmft.engine.MemorySnapshot;
import vmft.image.BadImageException;
import vmft.image.DiskFile;
import vmft.image.ElfFile;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.image.GuestImage.Content;
import vmft.image.GuestImage.Segment;

/** Turns the files of an amd64 guest into the initial content of RAM. */
public final class Amd64Images {
  /** The number of bytes from the start of a kernel that tell its architecture. */
  public static final int SAMPLE_BYTES = 1024;

  private Amd64Images() {}

  /** Whether a file that starts like this is a kernel for x86. */
  public static boolean recognizes(ByteBuffer start) {
    return BzImage.isOne(start) || ElfFile.isFor(ElfFile.X86_64, start);
  }

  /**
   * Reads a guest's files, and places them in RAM.
   *
   * @param all the machine's RAM
   * @throws BadImageException if a file cannot be read, has the wrong format or does not fit
   */
  public static GuestImage load(GuestFiles files, AddressRange all) throws BadImageException {
    if (files.bios() != null || files.deviceTree() != null || files.entry() != null) {
      throw new BadImageException(
          String.valueOf(files.kernel()),
          "an amd64 machine takes no firmware and no device tree; leave out --bios and --dtb");
    }
    AddressRange ram = lowRam(all.end());
    String name = files.kernel().toString();
    Content content = GuestImage.content(files.kernel(), ram);
    Supplier<GuestImage> kernel;
    byte[] header = {};
    long kernelEnd;
    if (BzImage.isOne(content.bytes())) {
      BzImage packed = new BzImage(name, content.bytes());
      kernelEnd = packed.check(ram);
      header = packed.setupHeader();
      kernel = packed.canUnpack() ? () -> unpack(packed, ram) : packed::withDecompressor;
    } else {
      GuestImage elf = elf(name, content.bytes(), ram);
      kernelEnd = elf.segments().stream().mapToLong(Segment::end).max().orElseThrow();
      kernel = () -> elf;
    }

    String digest = files.isOneFile() ? content.sha256() : "kernel=" + content.sha256();
    List<Segment> segments = List.of();
    AddressRange place = AddressRange.EMPTY;
    if (files.initrd() != null) {
      Content initrd = GuestImage.content(files.initrd(), ram);
      place = placeOf(files.initrd().toString(), initrd.bytes().remaining(), kernelEnd, ram.end());
      segments = List.of(new Segment(place.base(), initrd.bytes(), place.length()));
      digest += ",initrd=" + initrd.sha256();
    }
    Optional<DiskFile> disk = Optional.empty();
    if (files.containerDisk() != null) {
      disk = Optional.of(DiskFile.reopen(files.containerDisk()));
      digest += "," + GuestFiles.CONTAINER_DISK + "=" + disk.get().sha256();
    }
    return new GuestImage(
        name, 0, segments, digest, new Boot(kernel, header, place, Amd64Images::handedOver), disk);
  }

  /**
   * A kernel from a boot loader in the guest. It unpacks itself, because the machine stands still
   * while the host works.
   *
   * @param initrd empty for none
   */
  private static GuestImage handedOver(String name, byte[] kernel, byte[] initrd, long ramBytes)
      throws BadImageException {
    if (!BzImage.isOne(ByteBuffer.wrap(kernel))) {
      throw new BadImageException(name, "expected a Linux bzImage, found something else");
    }
    AddressRange ram = lowRam(ramBytes);
    BzImage packed = new BzImage(name, ByteBuffer.wrap(kernel));
    long kernelEnd = packed.check(ram);
    AddressRange place =
        initrd.length == 0
            ? AddressRange.EMPTY
            : placeOf(name + "'s initrd", initrd.length, kernelEnd, ram.end());
    Segment segment = new Segment(place.base(), ByteBuffer.wrap(initrd), initrd.length);
    return new GuestImage(
        name,
        0,
        List.of(segment),
        "",
        new Boot(packed::withDecompressor, packed.setupHeader(), place, Amd64Images::handedOver));
  }

  private static AddressRange lowRam(long ramBytes) {
    long end = Math.min(ramBytes, MemoryMap.DEVICES);
    return new AddressRange(MemoryMap.GUEST_START, end - MemoryMap.GUEST_START);
  }

  /** Returns the place of the initial file system, which is at the top of RAM. */
  private static AddressRange placeOf(String file, int bytes, long kernelEnd, long ramEnd)
      throws BadImageException {
    long address = ramEnd - bytes & -MemorySnapshot.PAGE_BYTES;
    if (bytes == 0 || address < kernelEnd) {
      throw new BadImageException(
          file,
          bytes == 0
              ? "expected an initial file system, found an empty file"
              : "expected at most %d bytes to fit after the kernel, found %d; give the machine more memory"
                  .formatted(ramEnd - kernelEnd, bytes));
    }
    return new AddressRange(address, bytes);
  }

  private static GuestImage elf(String name, ByteBuffer file, AddressRange ram)
      throws BadImageException {
    if (!ElfFile.isElf(file)) {
      throw new BadImageException(
          name, "expected a Linux bzImage or an ELF file for x86-64, found something else");
    }
    return new ElfFile(name, file).load(ElfFile.X86_64, ram, "", GuestImage.Start.PLAIN);
  }

  private static GuestImage unpack(BzImage packed, AddressRange ram) {
    try {
      return elf(packed.name(), packed.unpack(), ram);
    } catch (BadImageException e) {
      throw VmftException.badInput("%s", e.getMessage());
    }
  }
}
