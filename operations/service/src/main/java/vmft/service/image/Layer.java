package vmft.service.image;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import vmft.service.Names;

/**
 * A layer of an image: a tar file in which names that begin with {@code .wh.} delete files of lower
 * layers. Its device files are left out, and so are extended attributes other than file
 * capabilities.
 *
 * @param file null if only a guest has the layer
 */
public record Layer(String key, @JsonIgnore Path file) implements Part {
  private static final String WHITEOUT = ".wh.";
  private static final String OPAQUE = ".wh..wh..opq";

  @Override
  public long bytes() {
    return file.toFile().length();
  }

  @Override
  public void writeTo(DiskFolder folder, LongConsumer read) throws IOException {
    try (HostileTar tar = HostileTar.open(file, read)) {
      for (TarArchiveEntry entry = tar.next(); entry != null; entry = tar.next()) {
        add(entry, tar, folder);
      }
      folder.finish();
    } catch (IOException e) {
      throw new IOException(
          "the layer %.19s: %s"
              .formatted(key, Names.printable(Objects.toString(e.getMessage(), "it is cut off"))),
          e);
    }
  }

  private static void add(TarArchiveEntry entry, HostileTar tar, DiskFolder folder)
      throws IOException {
    String path = entry.getName();
    String parent = path.substring(0, path.lastIndexOf('/') + 1);
    String name = path.substring(parent.length());
    DiskFolder.Attributes attributes =
        new DiskFolder.Attributes(
            entry.getMode(),
            entry.getLongUserId(),
            entry.getLongGroupId(),
            entry.getLastModifiedTime().to(TimeUnit.SECONDS));
    if (name.equals(OPAQUE)) {
      folder.empty(parent);
    } else if (name.startsWith(WHITEOUT)) {
      if (name.matches("\\.wh\\.\\.?")) {
        throw new IOException("it deletes a file without a name");
      }
      folder.delete(parent + name.substring(WHITEOUT.length()));
    } else if (entry.isSymbolicLink()) {
      folder.addSymbolicLink(path, attributes, entry.getLinkName());
    } else if (entry.isLink()) {
      folder.addHardLink(path, attributes, entry.getLinkName());
    } else if (entry.isDirectory()) {
      folder.addFolder(path, attributes);
    } else if (entry.isFIFO()) {
      folder.addPipe(path, attributes);
    } else if (!entry.isCharacterDevice() && !entry.isBlockDevice()) {
      folder.addFile(path, attributes, tar.capabilities(), entry.getRealSize(), tar::copyTo);
    }
  }
}
