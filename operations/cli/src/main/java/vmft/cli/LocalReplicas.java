package vmft.cli;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import vmft.host.Standby;
import vmft.host.agent.CrashWatch;
import vmft.local.EmbeddedHosts;
import vmft.machine.Architecture;

/**
 * Starts the replicas of a machine on one computer. The processes of the first two can begin before
 * a host wants them, because Java's start depends on no decision. One that no host takes ends with
 * this process. Thread-safe.
 */
final class LocalReplicas implements EmbeddedHosts.Launcher {
  private final String machine;
  private final IntFunction<List<String>> options;
  private final Path logs;
  private Architecture architecture;

  /** The process for the next replica, or null. */
  private Process waiting;

  /**
   * @param options for the replica with this number
   */
  LocalReplicas(String machine, IntFunction<List<String>> options, Path logs) {
    this.machine = machine;
    this.options = options;
    this.logs = logs;
  }

  /** The machine is about to start. */
  synchronized void expect(Architecture expected) {
    architecture = expected;
    prepare(1);
  }

  private void prepare(int number) {
    List<String> arguments = new ArrayList<>(options.apply(number));
    arguments.add("--prepare-for=" + architecture);
    try {
      waiting = ReplicaOfHostCommand.start(machine, arguments, EmbeddedHosts.startLog(logs));
    } catch (IOException e) {
      // The usual start fails in the same way, and says so.
    }
  }

  @Override
  public synchronized Process start(Path host, Path log, int number) throws IOException {
    Process prepared = waiting;
    waiting = null;
    if (prepared == null || !assign(prepared, host, log)) {
      return ReplicaOfHostCommand.launcher(options.apply(number), Optional.of(host))
          .start(machine, log);
    }
    new CrashWatch(log.getParent(), Optional.of(host)).watch(prepared);
    if (number == 1) {
      prepare(2);
    }
    return prepared;
  }

  private boolean assign(Process process, Path host, Path log) {
    try {
      Files.write(log, new byte[0], CREATE, APPEND); // its host reads it, however soon it ends
      DataOutputStream out = new DataOutputStream(process.getOutputStream());
      new Standby.Assignment(machine, log).write(out);
      out.writeUTF(host.toString());
      out.flush();
      return true;
    } catch (IOException e) {
      process.destroyForcibly();
      return false;
    }
  }
}
