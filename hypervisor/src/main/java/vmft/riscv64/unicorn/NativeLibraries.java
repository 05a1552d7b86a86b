package vmft.riscv64.unicorn;

import com.sun.jna.NativeLibrary;
import java.io.File;
import java.lang.ref.Reference;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.engine.EngineUnavailableException;

/** Finds and loads Unicorn, then the shim, which links against it. */
final class NativeLibraries {
  private static final String UNICORN = "libunicorn.so.2";
  private static final String SHIM = "libvmft.so";

  // The supported versions, as uc_version returns them, are 2.1.4 inclusive to 2.2 exclusive.
  private static final int OLDEST = 2 << 24 | 1 << 16 | 4 << 8;
  private static final int FIRST_UNKNOWN = 2 << 24 | 2 << 16;

  private static NativeLibraries loaded;

  private final String version;

  private NativeLibraries(String version) {
    this.version = version;
  }

  /** Version of Unicorn, e.g. {@code 2.1.4}. */
  String version() {
    return version;
  }

  /**
   * The libraries of this process, loaded on the first call.
   *
   * @throws EngineUnavailableException if a library is missing or has the wrong version
   */
  static synchronized NativeLibraries loaded() {
    if (loaded == null) {
      loaded = load(unicornPath(System.getenv()), NativeLibraries::shimPath);
    }
    return loaded;
  }

  static NativeLibraries load(Path unicorn, Supplier<Path> shim) {
    NativeLibrary library = open(unicorn);
    try {
      String version = checkVersion(unicorn, versionOf(unicorn, library));
      Path path = shim.get();
      bind(path, open(path));
      return new NativeLibraries(version);
    } finally {
      // JNA unloads unreferenced libraries, and the shim needs Unicorn in memory to link.
      Reference.reachabilityFence(library);
    }
  }

  private static int versionOf(Path path, NativeLibrary library) {
    try {
      return library.getFunction("uc_version").invokeInt(new Object[] {null, null});
    } catch (UnsatisfiedLinkError e) {
      throw unavailable("%s: expected Unicorn, found a library without uc_version", path);
    }
  }

  private static void bind(Path path, NativeLibrary library) {
    try {
      Shim.bind(library);
    } catch (UnsatisfiedLinkError e) {
      throw unavailable("%s: expected the engine's shim, found: %s", path, reason(e));
    }
  }

  private static NativeLibrary open(Path path) {
    if (!Files.isRegularFile(path)) {
      throw unavailable("%s: expected a library, found none", path);
    }
    try {
      return NativeLibrary.getInstance(path.toString());
    } catch (UnsatisfiedLinkError e) {
      throw unavailable("%s: expected a loadable library, found: %s", path, reason(e));
    }
  }

  /** Returns the version as text if the engine supports it. */
  static String checkVersion(Path path, int version) {
    String text =
        String.format("%d.%d.%d", version >>> 24, version >>> 16 & 0xff, version >>> 8 & 0xff);
    if (version < OLDEST || version >= FIRST_UNKNOWN) {
      throw unavailable("%s: expected Unicorn 2.1.4 or a later 2.1, found %s", path, text);
    }
    return text;
  }

  /** Looks under {@code VMFT_UNICORN} or the cache first, then in the system's directories. */
  static Path unicornPath(Map<String, String> environment) {
    Path root = Path.of(environment.getOrDefault("VMFT_UNICORN", cacheRoot(environment)));
    return Stream.of(root, Path.of("/"))
        .flatMap(NativeLibraries::libraryDirectories)
        .map(directory -> directory.resolve(UNICORN))
        .filter(Files::isRegularFile)
        .findFirst()
        .orElseThrow(
            () -> unavailable("%s: expected usr/lib/…/%s, found no such file", root, UNICORN));
  }

  private static String cacheRoot(Map<String, String> environment) {
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    return environment.getOrDefault("XDG_CACHE_HOME", home + "/.cache") + "/vmft/unicorn";
  }

  private static Stream<Path> libraryDirectories(Path root) {
    String machine = System.getProperty("os.arch").toLowerCase(Locale.ROOT);
    String triplet = (machine.equals("amd64") ? "x86_64" : machine) + "-linux-gnu";
    return Stream.of("usr/lib/" + triplet, "usr/lib").map(root::resolve);
  }

  /** Uses {@code vmft.native} or {@code VMFT_NATIVE} if set, else the build's own output. */
  static Path shimPath() {
    String named = System.getProperty("vmft.native", System.getenv("VMFT_NATIVE"));
    return (named == null ? builtShim() : Path.of(named)).resolve(SHIM);
  }

  private static Path builtShim() {
    try {
      var source = NativeLibraries.class.getProtectionDomain().getCodeSource().getLocation();
      return new File(source.toURI()).toPath().resolveSibling("native");
    } catch (URISyntaxException e) {
      throw unavailable("%s: cannot locate it beside the classes; set VMFT_NATIVE", SHIM);
    }
  }

  /** JNA puts the loader's reason into the second line. */
  private static String reason(Throwable problem) {
    return String.valueOf(problem.getMessage())
        .lines()
        .limit(2)
        .map(String::strip)
        .collect(Collectors.joining(" "));
  }

  private static EngineUnavailableException unavailable(String format, Object... arguments) {
    return new EngineUnavailableException(
        String.format(format, arguments)
            + Program.named("; with --engine unicorn, ./vmft installs what is missing"));
  }
}
