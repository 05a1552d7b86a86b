package vmft.net.tap;

import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import vmft.linux.Errno;
import vmft.linux.Libc;

/**
 * A Linux network namespace. It belongs to one thread: only what runs or is opened there sees its
 * interfaces. The kernel removes it when nothing uses it any more.
 */
public final class NetworkNamespace implements AutoCloseable {
  private static final int CLONE_NEWNET = 0x4000_0000;

  private final ExecutorService thread = Executors.newSingleThreadExecutor();

  private NetworkNamespace() {}

  /** Skips the test if this computer or user cannot have namespaces and TAP interfaces. */
  public static NetworkNamespace create() throws Exception {
    assumeThat(Path.of("/dev/net/tun")).as("TAP interfaces").exists();
    assumeThat(
            Files.isExecutable(Path.of("/usr/sbin/ip")) || Files.isExecutable(Path.of("/sbin/ip")))
        .as("the command ip (package iproute2)")
        .isTrue();
    NetworkNamespace namespace = new NetworkNamespace();
    try {
      namespace.call(() -> Libc.UNSHARE.require(CLONE_NEWNET));
    } catch (Errno e) {
      namespace.close();
      assumeThat(e).as("the right to make a network namespace: run as root").isNull();
    }
    return namespace;
  }

  /** Names this namespace to {@code ip link set … netns}. */
  String id() throws Exception {
    return call(() -> Path.of("/proc/thread-self").toRealPath().getFileName().toString());
  }

  /** An action that moves the thread that runs it into this namespace. */
  public Runnable entrance() throws Exception {
    String path = "/proc/" + id() + "/ns/net";
    return () -> {
      int file = Libc.OPEN.require(path, 0);
      Libc.SETNS.require(file, CLONE_NEWNET);
      Libc.CLOSE.require(file);
    };
  }

  /** Calls the action inside the namespace. */
  public <T> T call(Callable<T> action) throws Exception {
    try {
      return thread.submit(action).get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Exception cause) {
        throw cause;
      }
      throw e;
    }
  }

  /** Runs a command inside the namespace and returns its exit code. */
  public int run(String... command) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD);
    return call(() -> builder.start().waitFor());
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
