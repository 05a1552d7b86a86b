package vmft.service.image;

import java.io.IOException;
import java.util.function.LongConsumer;

/** What one folder of the {@link ContainerDisk} is made of. */
public interface Part {
  /** Equal for parts with equal content, on this host. */
  String key();

  /** Equal for parts with equal content, on every host. It may read all files. */
  default String digest() {
    return key();
  }

  /** How much {@link #writeTo} reads. */
  long bytes();

  /**
   * @param read is told how many more bytes have been read
   * @throws IOException with one line that names this part
   */
  void writeTo(DiskFolder folder, LongConsumer read) throws IOException;
}
