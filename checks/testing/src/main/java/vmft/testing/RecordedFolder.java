package vmft.testing;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A real folder that records the steps which decide what survives a power failure: {@code write F},
 * {@code force F}, {@code rename F G} and {@code mkdir F}. Names are relative to the folder, which
 * itself is {@code .}. A file on its way to the name F is {@code F~}. Thread-safe.
 */
public final class RecordedFolder {
  private final Path real;
  private final FileSystemProvider disk;
  private final FileSystemProvider provider = new Provider();
  private final FileSystem fileSystem = new View();
  private final List<String> steps = new ArrayList<>();
  private String failing;

  public RecordedFolder(Path folder) throws IOException {
    this.real = folder.toRealPath();
    this.disk = folder.getFileSystem().provider();
  }

  /** A path in the folder. Steps with it, and with paths derived from it, are recorded. */
  public Path resolve(String name) {
    return recorded(real.resolve(name));
  }

  /** The steps so far. Repetitions of a step count once. */
  public synchronized List<String> steps() {
    return List.copyOf(steps);
  }

  /** Lets this step fail from now on, as on a broken disk. */
  public synchronized void failAt(String step) {
    failing = step;
  }

  private synchronized void record(String verb, Path... paths) throws IOException {
    StringBuilder words = new StringBuilder(verb);
    for (Path path : paths) {
      String name = real.relativize(real(path)).toString();
      words.append(' ').append(name.isEmpty() ? "." : name);
    }
    String step = words.toString().replaceAll("\\.\\p{XDigit}+\\.unfinished", "~");
    if (step.equals(failing)) {
      throw new IOException("Input/output error");
    }
    if (steps.isEmpty() || !steps.getLast().equals(step)) {
      steps.add(step);
    }
  }

  private Path recorded(Path path) {
    return (Path)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Path.class}, new RecordedPath(path));
  }

  private static Path real(Path path) {
    return Proxy.isProxyClass(path.getClass())
        ? ((RecordedPath) Proxy.getInvocationHandler(path)).path
        : path;
  }

  /** Behaves like the real path, but belongs to the recording file system. */
  private final class RecordedPath implements InvocationHandler {
    private final Path path;

    RecordedPath(Path path) {
      this.path = path;
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
      if (method.getName().equals("getFileSystem")) {
        return fileSystem;
      }
      Object[] plain =
          Arrays.stream(arguments == null ? new Object[0] : arguments)
              .map(argument -> argument instanceof Path other ? real(other) : argument)
              .toArray();
      try {
        Object result = method.invoke(path, plain);
        return result instanceof Path derived ? recorded(derived) : result;
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
    }
  }

  private final class Provider extends FileSystemProvider {
    @Override
    public FileChannel newFileChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      return new RecordedChannel(
          disk.newFileChannel(real(path), options, attributes), verb -> record(verb, path));
    }

    @Override
    public SeekableByteChannel newByteChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      return newFileChannel(path, options, attributes);
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
      record("mkdir", path);
      disk.createDirectory(real(path), attributes);
    }

    @Override
    public void move(Path from, Path to, CopyOption... options) throws IOException {
      record("rename", from, to);
      disk.move(real(from), real(to), options);
    }

    @Override
    public void copy(Path from, Path to, CopyOption... options) throws IOException {
      record("write", to);
      disk.copy(real(from), real(to), options);
    }

    @Override
    public void delete(Path path) throws IOException {
      disk.delete(real(path));
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(
        Path path, DirectoryStream.Filter<? super Path> filter) throws IOException {
      return disk.newDirectoryStream(real(path), filter);
    }

    @Override
    public boolean isSameFile(Path one, Path other) throws IOException {
      return disk.isSameFile(real(one), real(other));
    }

    @Override
    public boolean isHidden(Path path) throws IOException {
      return disk.isHidden(real(path));
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
      return Files.getFileStore(real(path));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
      disk.checkAccess(real(path), modes);
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(
        Path path, Class<V> type, LinkOption... options) {
      return disk.getFileAttributeView(real(path), type, options);
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(
        Path path, Class<A> type, LinkOption... options) throws IOException {
      return disk.readAttributes(real(path), type, options);
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String names, LinkOption... options)
        throws IOException {
      return disk.readAttributes(real(path), names, options);
    }

    @Override
    public void setAttribute(Path path, String name, Object value, LinkOption... options)
        throws IOException {
      disk.setAttribute(real(path), name, value, options);
    }

    @Override
    public String getScheme() {
      return "recorded";
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> settings) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Path getPath(URI uri) {
      throw new UnsupportedOperationException();
    }
  }

  private final class View extends FileSystem {
    @Override
    public FileSystemProvider provider() {
      return provider;
    }

    @Override
    public Path getPath(String first, String... more) {
      return recorded(real.getFileSystem().getPath(first, more));
    }

    @Override
    public void close() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public boolean isReadOnly() {
      return false;
    }

    @Override
    public String getSeparator() {
      return "/";
    }

    @Override
    public Iterable<Path> getRootDirectories() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Iterable<FileStore> getFileStores() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
      return real.getFileSystem().supportedFileAttributeViews();
    }

    @Override
    public PathMatcher getPathMatcher(String pattern) {
      throw new UnsupportedOperationException();
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
      throw new UnsupportedOperationException();
    }

    @Override
    public WatchService newWatchService() {
      throw new UnsupportedOperationException();
    }
  }
}
