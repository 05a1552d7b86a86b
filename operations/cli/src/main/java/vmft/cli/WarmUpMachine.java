package vmft.cli;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import vmft.core.Daemon;
import vmft.local.EmbeddedHosts;
import vmft.local.LocalMachine;

/**
 * The part of {@link WarmUpCommand} that types an operator's commands for a machine on one
 * computer. Its hosts and replicas are threads of this process.
 *
 * @param options of its hosts, which each command gets too
 */
record WarmUpMachine(String name, List<String> options) {
  /** The command that is rehearsed in part, because all of it would wait for the hosts to end. */
  static final String STOP = "stop";

  private static final long END_MILLIS = 10_000;

  /**
   * Ends at the first command that fails, as on a computer that allows no gateway. The cache then
   * gets fewer classes.
   *
   * @param commands each with blanks between its words
   */
  void run(String... commands) throws IOException, InterruptedException {
    LocalMachine machine = LocalMachine.named(name);
    List<Replica> replicas = new CopyOnWriteArrayList<>();
    EmbeddedHosts.Launcher launcher =
        (host, _, _) -> {
          Replica replica = new Replica(ReplicaOfHostCommand.arguments(name, optionsOn(host)));
          replicas.add(replica);
          return replica;
        };
    try (EmbeddedHosts hosts =
        LocalHostOptions.parse(options)
            .hosts(machine, machine.lock().orElseThrow(), machine.logs(), launcher)) {
      hosts.start(LocalMachine.State.STARTED, Optional.empty());
      machine.announce(LocalMachine.Owner.Kind.DETACHED);
      hosts.admit(Integer.MAX_VALUE);
      for (String command : commands) {
        if (command.equals(STOP)) {
          LifecycleCommand.Stop.stop(hosts.registry(), name, true, System.out::println);
        } else if (WarmUpCommand.run(command.split(" ")) != ExitStatus.OK.code()) {
          break;
        }
      }
    } finally {
      replicas.forEach(Process::destroy);
      for (Replica replica : replicas) {
        replica.thread.join(END_MILLIS);
      }
    }
  }

  private List<String> optionsOn(Path host) {
    return Stream.concat(options.stream(), Stream.of("--local-host=" + host)).toList();
  }

  /** A thread that passes for the process of a replica. */
  private static final class Replica extends Process {
    private final Thread thread;

    Replica(List<String> arguments) {
      thread = Daemon.start("replica", () -> WarmUpCommand.run(arguments.toArray(String[]::new)));
    }

    @Override
    public int waitFor() throws InterruptedException {
      thread.join();
      return exitValue();
    }

    @Override
    public int exitValue() {
      if (thread.isAlive()) {
        throw new IllegalThreadStateException();
      }
      return 0;
    }

    @Override
    public void destroy() {
      thread.interrupt();
    }

    @Override
    public OutputStream getOutputStream() {
      return OutputStream.nullOutputStream();
    }

    @Override
    public InputStream getInputStream() {
      return InputStream.nullInputStream();
    }

    @Override
    public InputStream getErrorStream() {
      return InputStream.nullInputStream();
    }
  }
}
