package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.io.IOUtils;
import vmft.core.FileProblem;
import vmft.core.Sha256;
import vmft.core.VmftException;
import vmft.service.Names;
import vmft.service.Progress;

/** A file or folder of this host, under the name {@code content}. Links inside it stay links. */
public final class CopiedFiles implements Part {
  private static final String CONTENT = "content";

  private static final DiskFolder.Attributes OWN_FILE = new DiskFolder.Attributes(0400, 0, 0, 0);

  private final List<Entry> entries = new ArrayList<>();
  private final boolean keepsOwners;
  private final Progress progress;

  /**
   * @param version changes with the content
   */
  private record Entry(
      String name,
      Path path,
      BasicFileAttributes is,
      DiskFolder.Attributes attributes,
      String version) {}

  /**
   * Lists the files.
   *
   * @param source a missing one is an empty folder
   * @param keepsOwners otherwise they belong to root
   * @throws VmftException if one cannot be read
   */
  public CopiedFiles(Path source, boolean keepsOwners, Progress progress) {
    this.keepsOwners = keepsOwners;
    this.progress = progress;
    if (!Files.notExists(source)) {
      try {
        list(CONTENT, source.toRealPath());
      } catch (IOException e) {
        throw VmftException.badInput(
            "cannot copy %s: %s",
            e instanceof FileSystemException it ? it.getFile() : source, FileProblem.of(e));
      }
    }
  }

  private void list(String name, Path path) throws IOException {
    BasicFileAttributes is =
        Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    if (is.isOther() && !entries.isEmpty()) {
      progress.note("%s is a socket, pipe or device, so it is not copied".formatted(path));
      return;
    }
    if (is.isOther() || entries.size() > ContainerDisk.MAX_ENTRIES) {
      throw new IOException(
          is.isOther() ? "it is a socket, pipe or device of this host" : ContainerDisk.TOO_MANY);
    }
    if (name.contains("\uFFFD")) {
      throw new FileSystemException(
          path.toString(),
          null,
          "its name is not in the encoding of this locale; set LC_ALL=C.UTF-8, or rename it");
    }
    Map<String, Object> unix =
        Files.readAttributes(path, "unix:mode,uid,gid,ctime", LinkOption.NOFOLLOW_LINKS);
    DiskFolder.Attributes attributes =
        new DiskFolder.Attributes(
            (Integer) unix.get("mode"),
            owner(unix.get("uid")),
            owner(unix.get("gid")),
            is.lastModifiedTime().to(TimeUnit.SECONDS));
    entries.add(
        new Entry(
            name,
            path,
            is,
            attributes,
            attributes + " " + is.fileKey() + " " + is.size() + " " + unix.get("ctime")));
    if (is.isDirectory()) {
      try (Stream<Path> inside = Files.list(path)) {
        for (Path file : inside.sorted().toList()) {
          list(name + "/" + file.getFileName(), file);
        }
      }
    }
  }

  private long owner(Object id) {
    return keepsOwners ? Integer.toUnsignedLong((Integer) id) : 0;
  }

  @Override
  public String key() {
    return Names.digest(
        entries.stream().map(it -> it.name + "\0" + it.version).collect(Collectors.joining("\0")));
  }

  /**
   * Returns a digest of the files. It leaves out the times, which a new checkout of the same files
   * changes.
   */
  @Override
  public String digest() {
    MessageDigest digest = Sha256.create();
    OutputStream out = new DigestOutputStream(OutputStream.nullOutputStream(), digest);
    for (Entry entry : entries) {
      try {
        digest.update(header(entry));
        if (entry.is.isRegularFile()) {
          copy(entry, out);
        }
      } catch (IOException e) {
        throw VmftException.badInput("cannot copy %s: %s", entry.path, FileProblem.of(e));
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }

  /** What a digest has of an entry, besides a file's content. */
  private static byte[] header(Entry entry) throws IOException {
    DiskFolder.Attributes is = entry.attributes;
    Object detail =
        entry.is.isSymbolicLink()
            ? Files.readSymbolicLink(entry.path)
            : entry.is.isRegularFile() ? entry.is.size() : "";
    String rights = Integer.toOctalString(is.mode()) + " " + is.user() + " " + is.group();
    return (entry.name + "\0" + rights + " " + detail + "\0").getBytes(UTF_8);
  }

  @Override
  public long bytes() {
    return entries.stream().filter(it -> it.is.isRegularFile()).mapToLong(it -> it.is.size()).sum();
  }

  @Override
  public void writeTo(DiskFolder folder, LongConsumer read) throws IOException {
    if (entries.isEmpty()) {
      folder.addFolder(CONTENT, DiskFolder.PLAIN_FOLDER);
    }
    FileSums sums = new FileSums();
    MessageDigest digest = Sha256.create();
    for (Entry entry : entries) {
      try {
        digest.update(header(entry));
        if (entry.is.isDirectory()) {
          folder.addFolder(entry.name, entry.attributes);
        } else if (entry.is.isSymbolicLink()) {
          folder.addSymbolicLink(
              entry.name, entry.attributes, Files.readSymbolicLink(entry.path).toString());
        } else {
          folder.addFile(
              entry.name,
              entry.attributes,
              Optional.empty(),
              entry.is.size(),
              out -> copy(entry, new DigestOutputStream(out, digest)));
          read.accept(entry.is.size());
        }
        sums.add(entry.name.substring(CONTENT.length()), digest.digest());
      } catch (IOException e) {
        throw new IOException("cannot copy %s: %s".formatted(entry.path, FileProblem.of(e)), e);
      }
    }
    byte[] table = sums.table();
    if (table.length > 0) {
      folder.addFile(
          CONTENT + FileSums.SUFFIX,
          OWN_FILE,
          Optional.empty(),
          table.length,
          out -> out.write(table));
    }
    folder.finish();
  }

  private static void copy(Entry entry, OutputStream out) throws IOException {
    try (InputStream content = Files.newInputStream(entry.path)) {
      if (IOUtils.copyLarge(content, out, 0, entry.is.size()) != entry.is.size()
          || content.read() >= 0) {
        throw new IOException("it has just changed; repeat the command");
      }
    }
  }
}
