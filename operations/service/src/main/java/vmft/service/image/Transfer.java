package vmft.service.image;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import vmft.core.DurableFile;
import vmft.service.Names;
import vmft.service.Progress;

/** The tar streams of {@code vmft cp}; {@code guest-images/runtime/copy} is the other end. */
public final class Transfer {
  /**
   * The permission bits that are copied. The others would give a guest's program the rights of this
   * user.
   */
  private static final int PERMISSIONS = 0777;

  private static final int OF_OWNER = 0700;

  private final Path target;
  private final Progress progress;
  private final Set<Path> files = new HashSet<>();
  private final Set<Path> ownFolders = new HashSet<>();
  private final Deque<Folder> created = new ArrayDeque<>();

  private record Folder(Path path, TarArchiveEntry entry) {}

  private Transfer(Path target, Progress progress) {
    this.target = target;
    this.progress = progress;
  }

  /** Writes the files with the name {@code 0/content}. */
  public static void pack(CopiedFiles source, OutputStream out) throws IOException {
    new ContainerDisk().add("0", source).writeTar(out, (path, bytes) -> {}, line -> {});
  }

  /**
   * Unpacks what a guest has sent, and writes nothing outside the target.
   *
   * @param archive has one file or folder, whose name does not matter
   * @param target gets its content. A file that exists is replaced, a folder is added to
   * @throws IOException with one line
   */
  public static void unpack(Path archive, Path target, Progress progress) throws IOException {
    Transfer transfer =
        new Transfer(
            Files.exists(target) ? target.toRealPath() : target.toAbsolutePath(), progress);
    ContainerDisk.Limits limits = new ContainerDisk.Limits(archive.toAbsolutePath().getParent());
    try (HostileTar tar = HostileTar.open(archive, bytes -> {})) {
      for (TarArchiveEntry entry = tar.next(); entry != null; entry = tar.next()) {
        limits.spend(entry.getName(), entry.getRealSize());
        transfer.add(entry, tar);
      }
    }
    for (Folder folder : transfer.created) {
      transfer.setAttributes(folder.path, folder.entry, OF_OWNER);
    }
  }

  private Path pathOf(String name) throws IOException {
    List<String> steps = Names.stepsOf(name);
    if (steps.isEmpty() || name.indexOf(0) >= 0 || List.of(name.split("/", -1)).contains("..")) {
      throw new IOException("the machine has sent the name " + Names.printable(name));
    }
    Path path = target;
    for (String step : steps.subList(1, steps.size())) {
      if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
        throw new IOException(Names.printable(path + " is no folder"));
      }
      path = path.resolve(step);
    }
    return path;
  }

  private void add(TarArchiveEntry entry, HostileTar tar) throws IOException {
    Path path = pathOf(entry.getName());
    boolean isFolder = Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS);
    if (Files.exists(path, LinkOption.NOFOLLOW_LINKS) && isFolder != entry.isDirectory()) {
      throw new IOException(
          Names.printable(
              "%s is %s folder; choose another target".formatted(path, isFolder ? "a" : "no")));
    }
    if (entry.isDirectory()) {
      if (!isFolder) {
        created.push(new Folder(Files.createDirectory(path, DurableFile.PRIVATE_FOLDER), entry));
        ownFolders.add(path);
      }
    } else if (entry.isFIFO() || entry.isCharacterDevice() || entry.isBlockDevice()) {
      progress.note(Names.printable(entry.getName()) + " is a pipe or device, so it is not copied");
    } else {
      replace(path, entry, tar);
    }
  }

  /** A file that exists stays whole until its successor is. */
  private void replace(Path path, TarArchiveEntry entry, HostileTar tar) throws IOException {
    Path next = path.resolveSibling(".vmft-" + UUID.randomUUID());
    try {
      if (entry.isSymbolicLink()) {
        Files.createSymbolicLink(next, Path.of(entry.getLinkName()));
      } else if (!entry.isLink()) {
        try (FileChannel out =
            FileChannel.open(
                next,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                DurableFile.PRIVATE)) {
          tar.copyTo(Channels.newOutputStream(out));
          out.force(true);
        }
        setAttributes(next, entry, 0);
      } else if (files.contains(pathOf(entry.getLinkName()))) {
        Files.createLink(next, pathOf(entry.getLinkName()));
      } else {
        throw new IOException(
            Names.printable("the hard link %s leads to no earlier file".formatted(path)));
      }
      DurableFile.rename(next, path);
      files.add(path);
    } finally {
      Files.deleteIfExists(next);
    }
  }

  /** Other users get no rights, except inside a new folder, which they cannot enter. */
  private void setAttributes(Path path, TarArchiveEntry entry, int least) throws IOException {
    Files.setLastModifiedTime(path, entry.getLastModifiedTime());
    int most = ownFolders.contains(path.getParent()) ? PERMISSIONS : OF_OWNER;
    Files.setAttribute(path, "unix:mode", (entry.getMode() & most) | least);
  }
}
