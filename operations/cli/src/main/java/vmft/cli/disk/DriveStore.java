package vmft.cli.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import vmft.device.disk.Drive;
import vmft.nbd.store.BlockStore;

/**
 * One disk of a volume, for reading.
 *
 * @param volume stays open. It ends early if the machine has not booted since an enlargement
 */
public record DriveStore(BlockStore volume, Drive drive) implements BlockStore {
  @Override
  public long bytes() {
    return drive.bytes();
  }

  @Override
  public boolean readOnly() {
    return true;
  }

  @Override
  public String stallReason() {
    return volume.stallReason();
  }

  @Override
  public void read(long offset, ByteBuffer into) throws IOException {
    for (long at = offset; into.hasRemaining(); ) {
      Drive.Range range = drive.from(at);
      int length = (int) Math.min(into.remaining(), range.bytes());
      int stored = Math.clamp(volume.bytes() - range.start(), 0, length);
      if (stored > 0) {
        volume.read(range.start(), into.slice(into.position(), stored));
      }
      into.position(into.position() + stored).put(new byte[length - stored]);
      at += length;
    }
  }

  @Override
  public List<Extent> extents(long offset, long length) throws IOException {
    Drive.Range range = drive.from(offset);
    long asked = Math.min(length, range.bytes());
    long stored = Math.clamp(volume.bytes() - range.start(), 0, asked);
    return stored == 0 ? List.of(new Extent(asked, true)) : volume.extents(range.start(), stored);
  }

  @Override
  public void write(long offset, ByteBuffer from) throws IOException {
    throw refusal();
  }

  @Override
  public void trim(long offset, long length) throws IOException {
    throw refusal();
  }

  @Override
  public void writeZeroes(long offset, long length, boolean mayTrim) throws IOException {
    throw refusal();
  }

  private IOException refusal() {
    return new IOException(drive.name() + " is open only for reading");
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}
}
