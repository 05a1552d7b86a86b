package vmft.amd64;

import java.util.function.Supplier;
import vmft.engine.AddressRange;
import vmft.image.BadImageException;
import vmft.image.GuestImage;

/**
 * How an amd64 guest starts.
 *
 * @param kernel unpacks the kernel. A machine that is restored needs it only if its guest reboots
 * @param setupHeader that of a Linux {@code bzImage}; empty for other kernels
 * @param initrd location of the initial file system; empty if there is none
 * @param successor reads the kernel that this one hands over
 */
public record Boot(
    Supplier<GuestImage> kernel, byte[] setupHeader, AddressRange initrd, Successor successor)
    implements GuestImage.Start {
  /** Offset of the setup header, in a {@code bzImage} and in the boot parameters. */
  public static final int SETUP_HEADER = 0x1f1;

  /** The most bytes of the setup header that the boot parameters can hold. */
  public static final int SETUP_HEADER_BYTES = 0x290 - SETUP_HEADER;

  /** Makes an image of the parts that a {@link Handover} has received. */
  @FunctionalInterface
  public interface Successor {
    GuestImage of(String name, byte[] kernel, byte[] initrd, long ramBytes)
        throws BadImageException;
  }

  /** How an image starts. One without a {@code Boot} is its own kernel. */
  static Boot of(GuestImage image) {
    return image.start() instanceof Boot boot
        ? boot
        : new Boot(() -> image, new byte[0], AddressRange.EMPTY, Boot::refuse);
  }

  private static GuestImage refuse(String name, byte[] kernel, byte[] initrd, long ramBytes)
      throws BadImageException {
    throw new BadImageException(name, "this guest cannot hand a kernel over");
  }
}
