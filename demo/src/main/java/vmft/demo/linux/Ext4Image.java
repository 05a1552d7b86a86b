package vmft.demo.linux;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** A raw disk image with an ext4 file system, used through the tools of e2fsprogs. */
public record Ext4Image(Path file) {
  private static final int TIMEOUT_SECONDS = 120;
  private static final int NOT_FOUND = 127;
  private static final Map<String, String> PACKAGES =
      Map.of("cp", "coreutils", "cpio", "cpio", "ssh-keygen", "openssh-client");

  /** What e2fsck -n prints about a file system that was not unmounted. */
  private static final String NEEDS_RECOVERY = "skipping journal recovery";

  /**
   * The outcome of a check.
   *
   * @param summary the last line of e2fsck
   */
  record Condition(boolean clean, String summary) {}

  /** What a program printed, and its exit code. */
  record ToolResult(int exitCode, byte[] out, String err) {
    String text() {
      return (new String(out, UTF_8) + err).strip();
    }
  }

  /** Creates an empty file system. */
  static Ext4Image create(Path file, int mib) throws IOException, InterruptedException {
    return create(file, mib, List.of());
  }

  /** Creates a file system with the files of an initramfs, which it unpacks into a folder. */
  static Ext4Image createFrom(Path file, int mib, Path initramfs, Path folder)
      throws IOException, InterruptedException {
    requireSuccess("cpio", "-i", "--quiet", "-D", folder.toString(), "-F", initramfs.toString());
    return create(file, mib, List.of("-E", "root_owner=0:0", "-d", folder.toString()));
  }

  private static Ext4Image create(Path file, int mib, List<String> options)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("mke2fs", "-q", "-F", "-t", "ext4"));
    command.addAll(options);
    command.addAll(List.of(file.toString(), mib + "M"));
    requireSuccess(command.toArray(String[]::new));
    return new Ext4Image(file);
  }

  /** Copies the image, which no one may write to meanwhile. */
  Ext4Image copyTo(Path copy) throws IOException, InterruptedException {
    requireSuccess("cp", "--reflink=auto", "--sparse=always", file.toString(), copy.toString());
    return new Ext4Image(copy);
  }

  /** Recovers the file system as a boot after a crash does, then checks it. */
  Condition recover() throws IOException, InterruptedException {
    ToolResult recovery = run("e2fsck", "-p", file.toString());
    if (recovery.exitCode() > 1) { // 1 means that harmless leftovers of a crash were corrected.
      return new Condition(false, summary(recovery));
    }
    Condition after = check();
    String first = recovery.text().lines().findFirst().orElse("nothing to recover");
    return new Condition(after.clean(), withoutPath(first) + "; " + after.summary());
  }

  /** Checks the file system without changing it. It is not clean unless it was unmounted. */
  Condition check() throws IOException, InterruptedException {
    ToolResult result = run("e2fsck", "-fn", file.toString());
    boolean unmounted = !result.text().contains(NEEDS_RECOVERY);
    return new Condition(
        unmounted && result.exitCode() == 0,
        (unmounted ? "" : "not unmounted; ") + summary(result));
  }

  private String summary(ToolResult result) {
    String last =
        new String(result.out(), UTF_8)
            .lines()
            .filter(line -> !line.isBlank())
            .reduce((earlier, later) -> later)
            .orElse("no output");
    return withoutPath(last) + (result.exitCode() == 0 ? "" : ", exit code " + result.exitCode());
  }

  private String withoutPath(String line) {
    return line.replace(file + ": ", "");
  }

  /**
   * Writes a file that belongs to root, in the place of an older one. No machine may use the disk.
   */
  public void write(String path, String content, String permissions)
      throws IOException, InterruptedException {
    Path source = Files.createTempFile("vmft-file", "");
    try {
      Files.writeString(source, content);
      Files.setPosixFilePermissions(source, PosixFilePermissions.fromString(permissions));
      run("debugfs", "-w", "-R", "rm " + path, file.toString());
      requireSuccess("debugfs", "-w", "-R", "write " + source + " " + path, file.toString());
      read(path);
    } finally {
      Files.delete(source);
    }
  }

  /** The content of a file. */
  byte[] read(String path) throws IOException, InterruptedException {
    ToolResult result = run("debugfs", "-R", "cat " + path, file.toString());
    if (result.out().length == 0 && result.err().contains("not found")) {
      throw new IOException("the disk has no file " + path);
    }
    return result.out();
  }

  /**
   * The files of a folder by name.
   *
   * @param scratch an empty folder for copies
   */
  Map<String, byte[]> readFolder(String path, Path scratch)
      throws IOException, InterruptedException {
    ToolResult result = run("debugfs", "-R", "rdump " + path + " " + scratch, file.toString());
    Path copy = scratch.resolve(Path.of(path).getFileName());
    if (!Files.isDirectory(copy)) {
      throw new IOException("the disk has no folder %s: %s".formatted(path, result.text()));
    }
    Map<String, byte[]> files = new TreeMap<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(copy)) {
      for (Path entry : entries) {
        files.put(entry.getFileName().toString(), Files.readAllBytes(entry));
      }
    }
    return files;
  }

  /** Runs a program that must succeed. */
  static void requireSuccess(String... command) throws IOException, InterruptedException {
    ToolResult result = run(command);
    if (result.exitCode() != 0) {
      throw new IOException("%s failed: %s".formatted(command[0], result.text()));
    }
  }

  /** Runs a program to its end. */
  static ToolResult run(String... command) throws IOException, InterruptedException {
    // /usr/sbin, where these tools are, is not in every user's PATH.
    String path = System.getenv().getOrDefault("PATH", "/usr/bin:/bin") + ":/usr/sbin:/sbin";
    List<String> words = new ArrayList<>(List.of("env", "PATH=" + path, "LC_ALL=C"));
    words.addAll(List.of(command));
    Path err = Files.createTempFile("vmft-tool", ".err");
    try {
      Process process = new ProcessBuilder(words).redirectError(err.toFile()).start();
      process.getOutputStream().close();
      byte[] out = process.getInputStream().readAllBytes();
      if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
        throw new IOException("%s still runs after %d s".formatted(command[0], TIMEOUT_SECONDS));
      }
      if (process.exitValue() == NOT_FOUND) {
        throw new IOException(
            "%s is not installed; install the package %s"
                .formatted(command[0], PACKAGES.getOrDefault(command[0], "e2fsprogs")));
      }
      return new ToolResult(process.exitValue(), out, Files.readString(err, UTF_8));
    } finally {
      Files.deleteIfExists(err);
    }
  }
}
