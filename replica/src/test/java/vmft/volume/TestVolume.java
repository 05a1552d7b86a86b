package vmft.volume;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;

/** A checked image in real files, whose accesses are counted. */
final class TestVolume implements CheckedImage.Observer, ImageCopy.Keeper {
  static final int BLOCK = Layout.BLOCK_BYTES;
  static final int MIB = 1 << 20;

  final Path image;
  final Path table;
  final List<Long> repaired = new ArrayList<>();
  final List<Long> kept = new ArrayList<>();
  Revision revision = Revision.FRESH;
  OtherCopies others = OtherCopies.NONE;
  CheckedImage checked;
  int tableRepairs;
  int tableSyncs;
  long bytesRead;

  /** Reads of this byte of the image fail until it is written. */
  long badSector = -1;

  private final List<BlockStore> files = new ArrayList<>();

  TestVolume(Path folder, String name) {
    image = folder.resolve(name + ".img");
    table = folder.resolve(name + ".checksums");
  }

  static byte[] noise(int bytes, long seed) {
    byte[] data = new byte[bytes];
    new Random(seed).nextBytes(data);
    return data;
  }

  static void flip(Path file, long offset) throws IOException {
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.seek(offset);
      int value = open.read();
      open.seek(offset);
      open.write(value ^ 4);
    }
  }

  TestVolume open(long bytes) throws IOException {
    Layout layout = Layout.of(bytes);
    files.clear();
    files.add(FileStore.create(image, bytes));
    files.add(FileStore.create(table, layout.tableBytes()));
    CheckedImage.Parts parts =
        new CheckedImage.Parts(
            layout,
            counted(files.get(0), true),
            counted(files.get(1), false),
            (range, taker) -> others.offer(range, taker),
            this);
    checked = CheckedImage.open(parts, revision, new Random()::nextLong);
    while (checked.hashNext()) {}
    return this;
  }

  private BlockStore counted(BlockStore file, boolean isImage) {
    return (BlockStore)
        Proxy.newProxyInstance(
            BlockStore.class.getClassLoader(),
            new Class<?>[] {BlockStore.class},
            (proxy, method, arguments) -> {
              boolean reads = method.getName().matches("read|readUncached");
              tableSyncs += !isImage && method.getName().equals("flush") ? 1 : 0;
              if (reads || method.getName().equals("write")) {
                onTransfer(isImage, reads, (Long) arguments[0], (ByteBuffer) arguments[1]);
              }
              try {
                return method.invoke(file, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private void onTransfer(boolean isImage, boolean reads, long offset, ByteBuffer data)
      throws IOException {
    bytesRead += reads ? data.remaining() : 0;
    if (isImage && badSector >= offset && badSector < offset + data.remaining()) {
      if (reads) {
        throw new IOException("Input/output error");
      }
      badSector = -1;
    }
  }

  TestVolume reopen() throws IOException {
    checked.close();
    return open(Files.size(image));
  }

  /** Closes the files as the end of a process does. */
  void kill() throws IOException {
    for (BlockStore file : files) {
      file.close();
    }
  }

  TestVolume write(long offset, byte[] data) throws IOException {
    checked.write(offset, ByteBuffer.wrap(data));
    return this;
  }

  byte[] read(long offset, int length) throws IOException {
    ByteBuffer data = ByteBuffer.allocate(length);
    checked.read(offset, data);
    return data.array();
  }

  /** The image as another host reads it. */
  OtherCopies asOther() {
    return (range, taker) -> {
      try (BlockStore file = FileStore.peek(image)) {
        ByteBuffer data = ByteBuffer.allocate((int) range.length());
        file.read(range.offset(), data);
        var _ = taker.test(data.array());
        return true;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }

  void copyFrom(TestVolume source) throws IOException {
    new ImageCopy(checked, new CheckedSource(source.checked), this).copyAll();
  }

  @Override
  public void onDurable(Revision latest) {
    revision = latest;
  }

  @Override
  public void onRepaired(long offset) {
    repaired.add(offset);
  }

  @Override
  public void onTableRepaired() {
    tableRepairs++;
  }

  @Override
  public void keep(long offset, ByteBuffer block) {
    kept.add(offset);
  }

  @Override
  public void flush() {}
}
