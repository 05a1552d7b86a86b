package vmft.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import vmft.core.Daemon;
import vmft.engine.jit.platform.HostLimits;
import vmft.host.agent.CrashWatch;

/**
 * Keeps one process ready for this host's next replica. It warms up while the host has nothing else
 * to do, prints {@link #READY}, and then reads its {@link Assignment}. Without one, it ends with
 * its input. Thread-safe.
 */
public final class Standby implements HostService.Launcher, AutoCloseable {
  public static final String READY = "ready";

  private static final Duration PERIOD = Duration.ofSeconds(2);

  /** A replica that has just started needs the processors, and so does a host. */
  private static final Duration AFTER_START = Duration.ofSeconds(8);

  /** The time limit of a warm-up, and the pause after one that has failed. */
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private static final double IDLE_PROCESSORS = 0.75;
  private static final long FREE_MIB = 512;

  private final List<String> command;
  private final HostService.Launcher cold;
  private final Supplier<String> installed;
  private final Consumer<String> notes;
  private final Capacity capacity = new Capacity();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Daemon.threads("standby"));

  /** The process that is ready, or null. */
  private Process process;

  /** What was installed when it started. */
  private String code;

  private boolean ready;
  private long dueAt = afterStart();

  /** Turns the process into the replica of a machine. */
  public record Assignment(String machine, Path log) {
    /** Reads the host's assignment. Returns empty if the host has ended. */
    public static Optional<Assignment> read(InputStream host) {
      try {
        DataInputStream in = new DataInputStream(host);
        return Optional.of(new Assignment(in.readUTF(), Path.of(in.readUTF())));
      } catch (IOException e) {
        return Optional.empty();
      }
    }

    public void write(OutputStream standby) throws IOException {
      DataOutputStream out = new DataOutputStream(standby);
      out.writeUTF(machine);
      out.writeUTF(log.toString());
      out.flush();
    }
  }

  /**
   * @param cold starts a replica if no process is ready
   * @param installed changes with the code that the command would run
   */
  public Standby(
      List<String> command,
      HostService.Launcher cold,
      Supplier<String> installed,
      Consumer<String> notes) {
    this.command = command;
    this.cold = cold;
    this.installed = installed;
    this.notes = notes;
  }

  /** Starts to keep a process ready. Until this call, every replica starts cold. */
  public void keepReady() {
    var _ = timer.scheduleWithFixedDelay(this::check, 0, PERIOD.toMillis(), TimeUnit.MILLISECONDS);
  }

  private synchronized void check() {
    boolean due = System.nanoTime() - dueAt >= 0;
    try {
      if (process == null) {
        if (capacity.idleProcessors() >= IDLE_PROCESSORS
            && due
            && Math.min(Capacity.freeMiB(), HostLimits.HERE.cgroupRoom() >> 20) >= FREE_MIB) {
          var _ = warmUp();
        }
      } else if (ready ? !process.isAlive() : due) {
        discard();
      }
    } catch (IOException e) {
      if (due) {
        fail(e.getMessage());
      }
    }
  }

  /** Starts the process now. The result completes when that is ready or has ended. */
  synchronized CompletableFuture<Void> warmUp() throws IOException {
    code = installed.get();
    dueAt = System.nanoTime() + PATIENCE.toNanos();
    Process started = new ProcessBuilder(command).redirectErrorStream(true).start();
    process = started;
    return CompletableFuture.runAsync(
        () -> onLastLine(started, lastLine(started)), task -> Daemon.start("standby-output", task));
  }

  private static String lastLine(Process started) {
    Scanner lines = new Scanner(started.getInputStream(), UTF_8);
    String last = "it has ended";
    while (!last.equals(READY) && lines.hasNextLine()) {
      last = lines.nextLine();
    }
    return last;
  }

  private synchronized void onLastLine(Process started, String line) {
    if (started.equals(process)) {
      ready = line.equals(READY);
      if (!ready) {
        fail(line);
      }
    }
  }

  private void fail(String why) {
    discard();
    dueAt = System.nanoTime() + PATIENCE.toNanos();
    notes.accept(
        "WARNING: this host has no standby process, so its next replica starts slowly: " + why);
  }

  @Override
  public Process start(String machine, Path log) throws IOException {
    Optional<Process> warm = assign(new Assignment(machine, log));
    if (warm.isEmpty()) {
      return cold.start(machine, log);
    }
    new CrashWatch(log.getParent(), Optional.empty()).watch(warm.get());
    return warm.get();
  }

  @Override
  public synchronized boolean isWarm() {
    return ready;
  }

  /** A process that still warms up would only compete with the replica. */
  private synchronized Optional<Process> assign(Assignment assignment) {
    Optional<Process> taken = Optional.empty();
    dueAt = afterStart();
    try {
      if (ready && code.equals(installed.get())) {
        assignment.write(process.getOutputStream());
        taken = Optional.of(process);
        process = null;
      }
    } catch (IOException e) {
      // it has died
    }
    discard();
    return taken;
  }

  /** Random, because hosts may share their processors. */
  private static long afterStart() {
    long least = AFTER_START.toNanos();
    return System.nanoTime() + ThreadLocalRandom.current().nextLong(least, 2 * least);
  }

  private void discard() {
    if (process != null) {
      process.destroyForcibly();
    }
    process = null;
    ready = false;
  }

  /** Replicas continue. */
  @Override
  public synchronized void close() {
    timer.shutdownNow();
    discard();
  }
}
