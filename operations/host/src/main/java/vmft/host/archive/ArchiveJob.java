package vmft.host.archive;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.core.VmftException;
import vmft.host.commands.ListedRoute;
import vmft.host.commands.RunningServices;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.loops.ClusterClient;
import vmft.host.records.ArchivePlan;
import vmft.host.records.ArchiveRun;
import vmft.host.records.Blueprint;
import vmft.host.records.MachineRecord;
import vmft.mail.GuestCommand;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.RemoteStore;
import vmft.nbd.wire.ChunkPayload;
import vmft.run.MachineOffer;

/**
 * Makes one archive of a running machine, and records how that went.
 *
 * @param run the attempt that this host has won
 * @param isRoutine whether only the schedule asks for it
 */
record ArchiveJob(
    Registry registry,
    Neighbours neighbours,
    String name,
    ArchivePlan plan,
    ArchiveRun run,
    boolean isRoutine) {
  /** The interval at which the host says that it is still at work. */
  private static final Duration HEARTBEAT = MachineRecord.LOST.dividedBy(5);

  /** A takeover or a boot ends the view of the volume, which is no reason for an alarm. */
  private static final int ATTEMPTS = 3;

  /** The time in which the machine has its next live replica. */
  private static final Duration PAUSE = Duration.ofSeconds(10);

  void run(Executor threads, Consumer<String> notes) {
    CountDownLatch ended = new CountDownLatch(1);
    threads.execute(() -> beatUntil(ended));
    try {
      ArchiveRun end = attempt();
      notes.accept(
          end.failure().isEmpty()
              ? name + " has a current archive."
              : "WARNING: the archive of %s has failed: %s".formatted(name, end.failure()));
      var _ = registry.write(registry.records().archiveRun(name, end));
    } catch (IOException | InterruptedException _) {
      // The record falls silent, and a host begins anew.
    } finally {
      ended.countDown();
    }
  }

  private void beatUntil(CountDownLatch ended) {
    try {
      while (!ended.await(HEARTBEAT.toMillis(), TimeUnit.MILLISECONDS)) {
        var _ = registry.attempt(registry.records().archiveRun(name, run), HEARTBEAT);
      }
    } catch (InterruptedException _) {
      // closed
    }
  }

  private ArchiveRun attempt() throws InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        return archive();
      } catch (IOException | VmftException e) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        } else if (attempt == ATTEMPTS || e instanceof Restic.Failed) {
          return run.ended(now(), run.last(), onThisHost(e.getMessage()));
        }
        Thread.sleep(PAUSE);
      }
    }
  }

  private String onThisHost(String why) {
    return registry.hosts().localFolder().isPresent()
        ? why
        : "on %s, %s".formatted(registry.hosts().self(), why);
  }

  private ArchiveRun archive() throws IOException, InterruptedException {
    Repository repository =
        ArchiveSettings.find(neighbours, name, registry.read(name).archives(name).plan())
            .orElseThrow(
                () -> new IOException("no host that is up has its password; repeat up --archive"))
            .repository();
    if (isRoutine && run.last() == 0) {
      // The arbiter may be new, as after a restore. An early archive would cost the oldest one.
      OptionalLong recent =
          repository.archivesOf(name).stream()
              .filter(it -> it.series().equals(plan.series()))
              .mapToLong(it -> it.time().getEpochSecond())
              .filter(it -> Math.abs(now() - it) < plan.seconds())
              .max();
      if (recent.isPresent()) {
        return run.ended(now(), recent.getAsLong(), "");
      }
    }
    String remark = "";
    Optional<RunningServices> services = Optional.empty();
    try {
      services = RunningServices.of(registry, name, true, _ -> {});
      if (services.isPresent()) {
        GuestCommand.run(
            new ListedRoute(registry, name),
            List.of("archive"),
            _ -> {},
            OutputStream.nullOutputStream());
      }
    } catch (GuestCommand.Refused | VmftException e) {
      remark = "it has the volume, but may lack its dump: " + e.getMessage();
    }
    long moment = now();
    store(repository, services.map(it -> it.state().releases().current()), moment);
    try {
      if (remark.isEmpty()) { // otherwise the older archives may be the better ones
        repository.prune(plan.series(), plan.keep());
      }
    } catch (Restic.Failed e) {
      // Another machine may be using the repository. The next archive prunes again.
      remark = e.getMessage().contains("locked") ? remark : "old archives stay: " + e.getMessage();
    }
    return run.ended(now(), moment, remark);
  }

  private void store(Repository repository, Optional<Long> release, long moment)
      throws IOException {
    MachineRecord machine = registry.readMachine(name);
    HostAndPort live =
        machine.holder().address().orElseThrow(() -> new IOException("the machine does not run"));
    MachineOffer offer = MachineOffer.ask(live, registry.tls(), ClusterClient.PATIENCE);
    ClientSettings settings =
        ClientSettings.defaults()
            .withTls(registry.tls())
            .withContexts(List.of(ChunkPayload.Extent.ALLOCATION));
    try (BlockStore volume = RemoteStore.openFrozen(offer.diskFor(live, "--volume"), settings)) {
      MachineRecord after = registry.readMachine(name);
      if (!after.holder().replica().equals(machine.holder().replica())) {
        throw new IOException("the machine has just moved");
      }
      Blueprint blueprint = after.blueprint().orElseThrow();
      ArchiveTar.Head head =
          new ArchiveTar.Head(
              ArchiveTar.FORMAT,
              blueprint,
              after.wantedBackups(),
              after.hostPorts().ranges().isEmpty() ? "" : after.hostPorts().toString(),
              plan.seconds(),
              plan.keep());
      Path guest = MachineFolder.of(registry.hosts(), name).guest(blueprint);
      repository.add(
          name, plan.series(), release, moment, it -> ArchiveTar.write(head, guest, volume, it));
    }
  }

  private static long now() {
    return Instant.now().getEpochSecond();
  }
}
