package vmft.cli;

import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import vmft.cli.terminal.InterruptGuard;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.host.agent.Agent;
import vmft.protocol.ProtocolSettings;
import vmft.run.Ports;
import vmft.run.ProtectedRun;
import vmft.run.ReplicaEnd;
import vmft.run.ReplicaSetup;
import vmft.run.ReplicaSetup.Audience;

/** Runs an {@link Agent}. A signal lets its replica hand the machine over, or save it. */
final class AgentRun {
  private static final int SIGNALLED = 128;
  private static final Map<String, Integer> SIGNALS = Map.of("INT", 2, "TERM", 15);

  private AgentRun() {}

  /** Returns the exit code. */
  static int run(
      Registry registry,
      ReplicaOptions replica,
      Audience reader,
      ProtocolSettings settings,
      Agent.Assignment assignment)
      throws InterruptedException {
    ReplicaSetup setup =
        replica.setup(reader, () -> Ports.forService(ThisHost.address(registry.hosts())));
    Agent agent = new Agent(registry, new ProtectedRun(setup, settings), assignment);
    AtomicInteger signalled = new AtomicInteger();
    SIGNALS.forEach((name, number) ->
        InterruptGuard.onSignal(
            name,
            () -> {
              boolean first = signalled.compareAndSet(0, SIGNALLED + number);
              if (first) {
                setup
                    .events()
                    .note(
                        "Shutting down: a replica here hands its machine over, or saves it. Ctrl-C again ends it at once.");
                agent.shutDown();
              } else if (name.equals("INT") || signalled.get() < 0) {
                System.exit(SIGNALLED + number);
              }
            }));
    try {
      int code =
          agent
              .run()
              .filter(ReplicaEnd::endsMachine)
              .map(ReplicaEnd::guestCode)
              .orElse(ExitStatus.OK.code());
      return signalled.get() == 0 ? code : signalled.get();
    } finally {
      signalled.set(-1); // later signals end the process at once
    }
  }
}
