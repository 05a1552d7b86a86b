package vmft.host.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.function.UnaryOperator;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import vmft.core.DurableFile;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.volume.Reserve;
import vmft.host.volume.VolumeFiles;
import vmft.json.Json;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.FileStore;
import vmft.run.GuestFile;

/**
 * The content of an archive: a tar file without times, so that restic finds what is unchanged.
 *
 * <pre>
 * machine.json    the {@link Head}
 * guest/SHA256    each file of the guest
 * volume/OFFSET   each MiB of the volume that is not zero; OFFSET has 16 hexadecimal digits
 * end             empty
 * </pre>
 */
public final class ArchiveTar {
  static final int FORMAT = 1;

  private static final String HEAD = "machine.json";
  private static final String GUEST = "guest/";
  private static final String VOLUME = "volume/";
  private static final String END = "end";

  private static final int PIECE_BYTES = 1 << 20;
  private static final int HOLE_BYTES = 4096;
  private static final long EXTENTS_BYTES = 1L << 30;

  /**
   * The machine's settings.
   *
   * @param hostPorts as {@code --host-port} takes them; empty for none
   * @param seconds between its archives
   * @param keep how many of those stay
   */
  public record Head(
      int format, Blueprint blueprint, int backups, String hostPorts, long seconds, int keep) {}

  private ArchiveTar() {}

  /**
   * @param guest the folder with the guest's files
   */
  static void write(Head head, Path guest, BlockStore volume, OutputStream out) throws IOException {
    BufferedOutputStream buffered = new BufferedOutputStream(out, PIECE_BYTES);
    TarArchiveOutputStream tar = new TarArchiveOutputStream(buffered);
    tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
    byte[] json = Json.pretty(head).getBytes(UTF_8);
    add(tar, HEAD, json.length, it -> it.write(json));
    for (GuestFile file : Blueprints.guestFiles(head.blueprint)) {
      Path path = guest.resolve(file.sha256());
      if (!file.equalsContentOf(path)) {
        throw new IOException("%s is missing or damaged".formatted(path));
      }
      add(tar, GUEST + file.sha256(), Files.size(path), it -> Files.copy(path, it));
    }
    writeVolume(volume, tar);
    add(tar, END, 0, _ -> {});
    tar.finish();
    buffered.flush();
  }

  private static void writeVolume(BlockStore volume, TarArchiveOutputStream tar)
      throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
    long size = volume.bytes();
    long next = 0; // the first piece that has not been read
    for (long at = 0; at < size; at = Math.max(at, next)) {
      for (BlockStore.Extent extent : volume.extents(at, Math.min(EXTENTS_BYTES, size - at))) {
        next = Math.max(next, at - at % PIECE_BYTES);
        at += extent.length();
        for (; !extent.hole() && next < at; next += PIECE_BYTES) {
          int bytes = (int) Math.min(PIECE_BYTES, size - next);
          volume.read(next, piece.clear().limit(bytes));
          if (!FileStore.isZero(piece.slice(0, bytes))) {
            String name = VOLUME + HexFormat.of().toHexDigits(next);
            add(tar, name, bytes, it -> it.write(piece.array(), 0, bytes));
          }
        }
      }
    }
  }

  private static void add(
      TarArchiveOutputStream tar, String name, long bytes, DurableFile.Content content)
      throws IOException {
    TarArchiveEntry entry = new TarArchiveEntry(name);
    entry.setSize(bytes);
    entry.setModTime(0);
    entry.setMode(0600);
    entry.setUserName("");
    tar.putArchiveEntry(entry);
    content.writeTo(tar);
    tar.closeArchiveEntry();
  }

  /**
   * Unpacks an archive as a new life in a folder, and checks that it is whole.
   *
   * @param adaptation gets the machine's settings before anything is written, and may refuse them
   * @return with the adapted settings
   */
  public static Head read(InputStream in, MachineFolder folder, UnaryOperator<Blueprint> adaptation)
      throws IOException {
    TarArchiveInputStream tar = new TarArchiveInputStream(new BufferedInputStream(in, PIECE_BYTES));
    Head head = readHead(tar);
    Blueprint life = adaptation.apply(head.blueprint).withLife(MachineFolder.newId());
    Path guest = DurableFile.createFolders(folder.guest(life), DurableFile.PRIVATE_FOLDER);
    for (GuestFile file : Blueprints.guestFiles(head.blueprint)) {
      Path path = guest.resolve(file.sha256());
      Reserve.require(guest, expect(tar.getNextEntry(), GUEST + file.sha256()).getSize());
      DurableFile.replace(path, tar::transferTo, DurableFile.FROZEN);
      if (!file.equalsContentOf(path)) {
        throw new IOException("a file of its guest is damaged");
      }
    }
    Path image = folder.volume(life, folder.newCopy(life).id());
    try (BlockStore volume = FileStore.create(image, life.volume().orElseThrow().bytes())) {
      readVolume(tar, Reserve.guard(volume, guest));
      volume.flush();
    }
    new VolumeFiles(image).trust();
    folder.remember(life);
    return new Head(head.format, life, head.backups, head.hostPorts, head.seconds, head.keep);
  }

  private static Head readHead(TarArchiveInputStream tar) throws IOException {
    var _ = expect(tar.getNextEntry(), HEAD);
    return Json.read(new String(tar.readNBytes(PIECE_BYTES), UTF_8), Head.class)
        .filter(it -> it.format == FORMAT && it.hostPorts != null)
        .filter(
            it -> Blueprint.parse(Json.line(it.blueprint)).flatMap(Blueprint::volume).isPresent())
        .orElseThrow(() -> new IOException("a later release of vmft has made it; use that one"));
  }

  private static void readVolume(TarArchiveInputStream tar, BlockStore volume) throws IOException {
    TarArchiveEntry entry = tar.getNextEntry();
    for (; entry != null && !entry.getName().equals(END); entry = tar.getNextEntry()) {
      String name = expect(entry, VOLUME + "000[0-9a-f]{13}").getName();
      long offset = HexFormat.fromHexDigitsToLong(name.substring(VOLUME.length()));
      if (entry.getSize() > Math.min(PIECE_BYTES, volume.bytes() - offset)) {
        throw new IOException("it has data beyond its volume");
      }
      DiskCopy.writeSparsely(volume, offset, ByteBuffer.wrap(tar.readAllBytes()), HOLE_BYTES);
    }
    var _ = expect(entry, END);
  }

  private static TarArchiveEntry expect(TarArchiveEntry entry, String pattern) throws IOException {
    if (entry == null || !entry.getName().matches(pattern)) {
      throw new IOException("it is cut short, or no archive of vmft");
    }
    return entry;
  }
}
