package vmft.replica.runtime;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.nbd.store.BlockStore;
import vmft.store.StoreException;
import vmft.store.StoredVolume;
import vmft.volume.DamageException;

/** A volume, as a store uses it. */
public record VolumeOfStore(BlockStore disk) implements StoredVolume {
  private static final int BLOCK_BYTES = 4096;

  @Override
  public long bytes() {
    return disk.bytes();
  }

  @Override
  public int blockBytes() {
    return BLOCK_BYTES;
  }

  @Override
  public Optional<byte[]> read(long offset, int length) {
    try {
      BlockStore.Extent first = disk.extents(offset, length).get(0);
      if (first.hole() && first.length() >= length) {
        return Optional.of(new byte[0]);
      }
      byte[] data = new byte[length];
      disk.read(offset, ByteBuffer.wrap(data));
      return Optional.of(Arrays.equals(data, new byte[length]) ? new byte[0] : data);
    } catch (DamageException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw failure("read", e);
    }
  }

  @Override
  public void change(DiskRequest request) {
    try {
      if (request.operation() == Operation.WRITE) {
        disk.write(request.offset(), ByteBuffer.wrap(request.data()));
      } else {
        boolean frees = request.operation() != Operation.WRITE_ZEROES;
        disk.writeZeroes(request.offset(), request.length(), frees);
      }
    } catch (IOException e) {
      throw failure("write", e);
    }
  }

  @Override
  public void flush() {
    try {
      disk.flush();
    } catch (IOException e) {
      throw failure("flush", e);
    }
  }

  private static StoreException failure(String what, IOException e) {
    return new StoreException("cannot %s the volume: %s".formatted(what, e.getMessage()), e);
  }
}
