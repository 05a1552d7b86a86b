package vmft.host.volume;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.security.SecureRandom;
import java.time.Duration;
import vmft.core.DurableFile;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.FileStore;
import vmft.volume.CheckedImage;
import vmft.volume.DamageException;
import vmft.volume.Layout;
import vmft.volume.OtherCopies;
import vmft.volume.Revision;

/**
 * The files of one copy of a volume. They lie beside its image.
 *
 * <pre>
 * checksums      see {@link Layout}
 * progress       see {@link ProgressFile}
 * scrubbed       empty; its time is that of the last scrub
 * replaced.img   see {@link ReplacedBlocks}
 * lent           the image's time and inode, while other programs may change it
 * </pre>
 *
 * @param findings learns what is wrong with them
 */
public record VolumeFiles(Path image, OtherCopies others, Findings findings) {
  /** A region that changes while it is read looks damaged, until its table is opened again. */
  private static final int MAX_RACES = 20;

  /** Names the files of a copy that gets no repairs from other copies. */
  public VolumeFiles(Path image) {
    this(image, OtherCopies.NONE, Findings.NONE);
  }

  private Path table() {
    return image.resolveSibling("checksums");
  }

  public Path progress() {
    return image.resolveSibling("progress");
  }

  public ScrubMark scrubMark() {
    return new ScrubMark(image.getParent());
  }

  public ReplacedBlocks replacedBlocks() {
    return new ReplacedBlocks(image.resolveSibling("replaced.img"), findings);
  }

  private Path lent() {
    return image.resolveSibling("lent");
  }

  /**
   * Gives an open image its checksums.
   *
   * @param file closed with the result, or after a failure
   */
  public CheckedImage open(FileStore file, ProgressFile progress, Repairs repairs)
      throws IOException {
    BlockStore table = null;
    try {
      Layout layout = Layout.of(file.bytes());
      Revision last = revision();
      progress.load(file.bytes());
      repairs.rememberIn(progress);
      table = openTable(layout.tableBytes());
      CheckedImage.Parts parts = new CheckedImage.Parts(layout, file, table, others, repairs);
      return CheckedImage.open(parts, last, new SecureRandom()::nextLong);
    } catch (IOException | RuntimeException e) {
      try (BlockStore opened = table) {
        file.close();
      }
      throw e;
    }
  }

  private BlockStore openTable(long bytes) throws IOException {
    if (Files.notExists(table())) {
      Files.createFile(table(), DurableFile.PRIVATE);
    }
    return Files.size(table()) == bytes
        ? FileStore.open(table(), false)
        : FileStore.create(table(), bytes);
  }

  /** Opens the files for reading, without a lock. Repairs reach only the reader. */
  public CheckedImage peek() throws IOException {
    return peek(0, CheckedImage.Observer.NONE);
  }

  /**
   * @param key hashes the blocks if the image has no checksums
   */
  public CheckedImage peek(long key, CheckedImage.Observer observer) throws IOException {
    return toRead(FileStore.peek(image), key, observer);
  }

  /**
   * Opens the image for reading as {@link #peek()} does, but so that no replica can start
   * meanwhile.
   */
  public CheckedImage openToRead() throws IOException {
    return toRead(FileStore.open(image, true), 0, CheckedImage.Observer.NONE);
  }

  private CheckedImage toRead(FileStore file, long key, CheckedImage.Observer observer)
      throws IOException {
    try {
      if (file.bytes() == 0) {
        throw new IOException("image %s: the file is empty".formatted(image));
      }
      boolean hasTable = Files.exists(table());
      CheckedImage.Parts parts =
          new CheckedImage.Parts(
              Layout.of(file.bytes()),
              file,
              hasTable ? FileStore.peek(table()) : file,
              others,
              observer);
      return CheckedImage.open(parts, hasTable ? revision() : Revision.NONE, () -> key);
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /**
   * Copies the image while a replica may change it. Each block has a value that it has had.
   *
   * @param to is replaced; only this user can read it
   * @return the copy, open
   * @throws DamageException if a block is damaged
   */
  public BlockStore copyTo(Path to) throws IOException {
    DurableFile.replace(to, new byte[0], DurableFile.PRIVATE);
    BlockStore copy = FileStore.create(to, Files.size(image));
    try {
      int failures = 0;
      for (long at = 0; at < copy.bytes(); ) {
        try (CheckedImage from = peek()) {
          for (; at < copy.bytes(); at += Layout.REGION_BYTES, failures = 0) {
            ByteBuffer region =
                ByteBuffer.allocate((int) Math.min(Layout.REGION_BYTES, copy.bytes() - at));
            from.read(at, region);
            DiskCopy.writeSparsely(copy, at, region.flip(), Layout.BLOCK_BYTES);
          }
        } catch (DamageException e) {
          if (++failures > MAX_RACES) {
            throw e;
          }
        }
      }
      return copy;
    } catch (IOException e) {
      copy.close();
      throw e;
    }
  }

  private Revision revision() throws IOException {
    boolean replaced = Files.exists(lent()) && !isLentAndUnchanged();
    return replaced ? Revision.FRESH : ProgressFile.revision(progress());
  }

  /** Whether the table, and perhaps the image, have been restored without the other files. */
  public boolean hasTableFromThePast() throws IOException {
    Revision last = revision(); // first, because a replica may write both files meanwhile
    try (BlockStore table = FileStore.peek(table())) {
      return last.isLaterThan(table);
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /** How long after the files beside it the image has last changed; negative if before them. */
  Duration changedAfterTable() throws IOException {
    FileTime changed = (FileTime) Files.getAttribute(image, "unix:ctime");
    long last = Math.max(table().toFile().lastModified(), progress().toFile().lastModified());
    return Duration.ofMillis(changed.toMillis() - last);
  }

  // ---- images that operators provide -----------------------------------------------------------

  /** Gives up the checksums, because the image is right as an operator has made it. */
  public void trust() throws IOException {
    ProgressFile.setRevision(progress(), Revision.FRESH);
  }

  /** Lets other programs change the image. If one does, the image is trusted. */
  public void lend() throws IOException {
    try {
      DurableFile.replace(lent(), identity().getBytes(UTF_8));
    } catch (IOException e) {
      DurableFile.resize(lent(), 0); // needs no room
    }
  }

  /** The other programs are done with the image. */
  public void takeBack() throws IOException {
    if (!isLentAndUnchanged()) {
      trust();
    }
    Files.deleteIfExists(lent());
  }

  /** Whether the image is lent, and no program has changed it since. */
  public boolean isLentAndUnchanged() throws IOException {
    return Files.exists(lent()) && new String(Files.readAllBytes(lent()), UTF_8).equals(identity());
  }

  /** A replica owns the image, and has opened it. */
  public void onOwned() throws IOException {
    Files.deleteIfExists(lent());
  }

  private String identity() throws IOException {
    BasicFileAttributes is = Files.readAttributes(image, BasicFileAttributes.class);
    return is.lastModifiedTime() + " " + is.size() + " " + inode();
  }

  Object inode() throws IOException {
    return Files.getAttribute(image, "unix:ino");
  }
}
