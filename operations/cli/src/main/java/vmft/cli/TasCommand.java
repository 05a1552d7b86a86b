package vmft.cli;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterServer;

/** Runs one replica of the arbiter until the process ends. */
@Command(
    name = "tas",
    description = "Run one replica of the arbiter, which decides who takes over.")
final class TasCommand extends Subcommand {
  /** A group whose replicas start together needs less, and then nothing is printed. */
  private static final Duration QUIET_TIME = Duration.ofSeconds(3);

  @Option(names = "--id", required = true, description = "Id of this replica in --group.")
  private String id;

  @Option(
      names = "--group",
      required = true,
      paramLabel = "ID=HOST:PORT,…",
      description = "All replicas: an odd number, at least 3. Use the same list everywhere.")
  private ArbiterGroup group;

  @Option(
      names = "--dir",
      required = true,
      paramLabel = "DIR",
      description = "Folder for this replica's data. Keep it across restarts.")
  private Path directory;

  @Mixin private EventOptions events;
  @Mixin private TlsOptions tls;

  @Override
  public Integer call() throws InterruptedException {
    EventSink sink = events.sink();
    events.watchStdin();
    try (ArbiterServer server = ArbiterServer.start(group, tls.settings(), id, directory)) {
      if (!server.awaitReady(QUIET_TIME)) {
        sink.note(waiting(group, id));
        while (!server.awaitReady(Duration.ofMinutes(1))) {
          // Already announced.
        }
      }
      sink.ready("arbiter " + id + " is ready on port " + server.port(), server.port());
      String reason = server.stopped().toCompletableFuture().join();
      throw new VmftException(Failure.FAILED, "arbiter " + id + ": " + reason);
    } catch (ArbiterServer.StartException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    } catch (CompletionException e) {
      throw new VmftException(Failure.FAILED, "arbiter " + id + ": " + e, e);
    }
  }

  /** Returns a line such as "t1 is up; waiting for one more replica (t2 or t3)." */
  static String waiting(ArbiterGroup group, String id) {
    List<String> others =
        group.members().stream()
            .map(ArbiterGroup.Member::id)
            .filter(other -> !other.equals(id))
            .toList();
    int missing = group.majority() - 1;
    return String.format(
        "%s is up; waiting for %s (%s or %s).",
        id,
        missing == 1 ? "one more replica" : "up to " + missing + " more replicas",
        String.join(", ", others.subList(0, others.size() - 1)),
        others.getLast());
  }
}
