package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import vmft.core.DurableFile;
import vmft.service.Names;

/**
 * Writes one folder of the {@link ContainerDisk} as entries of a tar stream. It creates every
 * header itself, and lets no entry lie outside the folder or below a link.
 */
public final class DiskFolder {
  static final Attributes PLAIN_FOLDER = new Attributes(0755, 0, 0, 0);

  private static final int MAX_NAME_BYTES = 255;
  private static final int MAX_PATH_BYTES = 4000;
  private static final long MAX_ID = 0xffff_fffeL;

  private final TarArchiveOutputStream tar;
  private final String root;
  private final Budget budget;

  /** The entries that are no folders. */
  private final Set<String> files = new HashSet<>();

  /** Written last, because a later entry may still make a folder opaque. */
  private final Map<String, Attributes> folders = new TreeMap<>(Map.of("", PLAIN_FOLDER));

  private final Set<String> opaque = new HashSet<>();
  private final Set<String> deleted = new TreeSet<>();

  /**
   * The attributes of an entry.
   *
   * @param modified seconds since 1970
   */
  record Attributes(int mode, long user, long group, long modified) {}

  /** Bounds what all folders of a disk hold. */
  interface Budget {
    /** Called for each entry. */
    void spend(String path, long bytes) throws IOException;
  }

  DiskFolder(TarArchiveOutputStream tar, String root, Budget budget) {
    this.tar = tar;
    this.root = root;
    this.budget = budget;
  }

  void addFolder(String name, Attributes attributes) throws IOException {
    String path = place(name);
    refuseIf(files.contains(path), "it has %s twice", path);
    budget.spend(path, 0);
    folders.put(path, attributes);
  }

  /**
   * @param content writes exactly so many bytes
   */
  void addFile(
      String name,
      Attributes attributes,
      Optional<byte[]> capabilities,
      long bytes,
      DurableFile.Content content)
      throws IOException {
    TarArchiveEntry entry = newFile(name, TarConstants.LF_NORMAL, attributes, bytes);
    entry.setSize(bytes);
    capabilities
        .map(Base64.getEncoder().withoutPadding()::encodeToString)
        .ifPresent(it -> entry.addPaxHeader("LIBARCHIVE.xattr.security.capability", it));
    tar.putArchiveEntry(entry);
    content.writeTo(tar);
    tar.closeArchiveEntry();
  }

  /** The target is only a text here. The guest resolves it inside a container. */
  void addSymbolicLink(String name, Attributes attributes, String target) throws IOException {
    refuseIf(
        target.isEmpty()
            || target.indexOf(0) >= 0
            || target.getBytes(UTF_8).length > MAX_PATH_BYTES,
        "the link %s has no valid target",
        name);
    TarArchiveEntry entry = newFile(name, TarConstants.LF_SYMLINK, attributes, 0);
    entry.setLinkName(target);
    write(entry);
  }

  void addHardLink(String name, Attributes attributes, String target) throws IOException {
    String original = normal(target);
    refuseIf(!files.contains(original), "the hard link %s leads to no earlier file of it", name);
    TarArchiveEntry entry = newFile(name, TarConstants.LF_LINK, attributes, 0);
    entry.setLinkName(root + "/" + original);
    write(entry);
  }

  void addPipe(String name, Attributes attributes) throws IOException {
    write(newFile(name, TarConstants.LF_FIFO, attributes, 0));
  }

  /** Hides what lower layers have under this name. */
  void delete(String name) throws IOException {
    budget.spend(name, 0);
    deleted.add(place(name));
  }

  /** Hides what lower layers have in this folder. As in Docker, that does not work for the root. */
  void empty(String name) throws IOException {
    String path = place(name);
    addParent(path);
    opaque.add(path);
  }

  /** Writes folders and deletions, in the form that overlayfs reads. */
  void finish() throws IOException {
    for (String path : deleted) {
      if (folders.containsKey(path)) {
        opaque.add(path);
      } else if (!files.contains(path)) {
        write(entry(path, TarConstants.LF_CHR, new Attributes(0, 0, 0, 0)));
      }
    }
    for (Map.Entry<String, Attributes> folder : folders.entrySet()) {
      TarArchiveEntry entry = entry(folder.getKey(), TarConstants.LF_DIR, folder.getValue());
      if (opaque.contains(folder.getKey())) {
        entry.addPaxHeader("SCHILY.xattr.trusted.overlay.opaque", "y");
      }
      write(entry);
    }
  }

  private static String normal(String name) throws IOException {
    refuseIf(List.of(name.split("/", -1)).contains(".."), "%s leads out of its folder", name);
    List<String> steps = Names.stepsOf(name);
    refuseIf(
        name.indexOf(0) >= 0
            || name.getBytes(UTF_8).length > MAX_PATH_BYTES
            || steps.stream().anyMatch(it -> it.getBytes(UTF_8).length > MAX_NAME_BYTES),
        "a name is too long or not valid: %s",
        name);
    return String.join("/", steps);
  }

  /** Returns the normal form of a name, and adds the folders above it. */
  private String place(String name) throws IOException {
    String path = normal(name);
    for (int slash = path.indexOf('/'); slash > 0; slash = path.indexOf('/', slash + 1)) {
      addParent(path.substring(0, slash));
    }
    return path;
  }

  private void addParent(String path) throws IOException {
    refuseIf(files.contains(path), "it has entries below %s, which is no folder", path);
    if (folders.putIfAbsent(path, PLAIN_FOLDER) == null) {
      budget.spend(path, 0);
    }
  }

  private TarArchiveEntry newFile(String name, byte type, Attributes attributes, long bytes)
      throws IOException {
    String path = place(name);
    refuseIf(folders.containsKey(path) || !files.add(path), "it has %s twice", name);
    budget.spend(path, bytes);
    return entry(path, type, attributes);
  }

  private TarArchiveEntry entry(String path, byte type, Attributes attributes) throws IOException {
    refuseIf(
        Math.min(attributes.user, attributes.group) < 0
            || Math.max(attributes.user, attributes.group) > MAX_ID,
        "%s has no valid owner",
        path);
    TarArchiveEntry entry =
        new TarArchiveEntry(
            root + (path.isEmpty() ? "" : "/" + path) + (type == TarConstants.LF_DIR ? "/" : ""),
            type);
    entry.setMode(attributes.mode & 07777);
    entry.setUserId(attributes.user);
    entry.setGroupId(attributes.group);
    entry.setUserName(""); // sqfstar would look a name up on this host
    entry.setModTime(1000 * Math.max(0, Math.min(attributes.modified, MAX_ID)));
    return entry;
  }

  private void write(TarArchiveEntry entry) throws IOException {
    tar.putArchiveEntry(entry);
    tar.closeArchiveEntry();
  }

  private static void refuseIf(boolean wrong, String problem, String name) throws IOException {
    if (wrong) {
      throw new IOException(problem.formatted(Names.printable(name)));
    }
  }
}
