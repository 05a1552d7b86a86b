package vmft.control;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * The folder of a user's local sockets. Only that user can open it, so its permissions replace
 * authentication.
 */
public final class SocketFolder {
  private static final Set<PosixFilePermission> PRIVATE =
      PosixFilePermissions.fromString("rwx------");

  /** A file exists for a moment before its process listens. */
  private static final long TIME_TO_LISTEN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private SocketFolder() {}

  /**
   * Returns the folder, which is the same for all of a user's processes, whatever their
   * environment.
   */
  private static Path folder() throws IOException {
    return Path.of("/tmp", "vmft-" + user().getName());
  }

  private static UserPrincipal user() throws IOException {
    return Files.getOwner(Path.of("/proc/self"));
  }

  /**
   * Returns a new name that begins with this process's id. Removes the sockets of dead processes
   * first.
   *
   * @param kind the end of the names of all such sockets
   * @param label stands before that
   */
  public static Path newSocket(String label, String kind) throws IOException {
    Path folder = folder();
    Files.createDirectories(folder, PosixFilePermissions.asFileAttribute(PRIVATE));
    for (Path other : sockets(kind)) {
      Optional<SocketChannel> probe = connect(other);
      if (probe.isPresent()) {
        probe.get().close();
      }
    }
    return folder.resolve(
        ProcessHandle.current().pid() + "-" + Long.toHexString(System.nanoTime()) + label + kind);
  }

  /**
   * The sockets whose names have this end. Some may be dead.
   *
   * @throws IOException with one line if another user could have created the folder
   */
  public static List<Path> sockets(String suffix) throws IOException {
    Path folder = folder();
    if (!Files.exists(folder, NOFOLLOW_LINKS)) {
      return List.of();
    }
    if (!Files.getOwner(folder, NOFOLLOW_LINKS).equals(user())
        || !Files.getPosixFilePermissions(folder, NOFOLLOW_LINKS).equals(PRIVATE)) {
      throw new IOException(
          folder + " can be opened by other users. Delete it, and restart your machines");
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    }
  }

  /** Returns a channel that does not block. Removes the socket of a dead process. */
  public static Optional<SocketChannel> connect(Path socket) throws IOException {
    try {
      return connectOnce(socket);
    } catch (ConnectException e) {
      LockSupport.parkNanos(TIME_TO_LISTEN_NANOS);
    }
    try {
      return connectOnce(socket);
    } catch (ConnectException e) {
      Files.deleteIfExists(socket);
      return Optional.empty();
    }
  }

  /** Returns empty if many commands wait already, because the process is frozen. */
  private static Optional<SocketChannel> connectOnce(Path socket) throws IOException {
    SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    boolean connected = false;
    try {
      channel.configureBlocking(false); // otherwise this would wait for the process
      connected = channel.connect(UnixDomainSocketAddress.of(socket));
    } catch (ConnectException e) {
      throw e;
    } catch (SocketException e) {
      // too many commands, or the file has just been deleted
    } finally {
      if (!connected) {
        channel.close();
      }
    }
    return connected ? Optional.of(channel) : Optional.empty();
  }
}
