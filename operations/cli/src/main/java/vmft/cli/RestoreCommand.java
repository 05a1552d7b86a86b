package vmft.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.control.Registry;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.HostService;
import vmft.host.archive.ArchiveOperator;
import vmft.host.archive.ArchiveSettings;
import vmft.host.archive.FetchedArchive;
import vmft.host.archive.Repository;
import vmft.host.archive.Repository.Archive;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Advice;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.local.LocalMachine;

/** Fetches and checks an archive while the machine runs on, and then boots the machine from it. */
@Command(
    name = "restore",
    description = {
      "Return a machine to one of its archives.",
      "",
      "It gets the volume, release and settings of that moment. Its present volume is set aside. On new hosts, add --archive."
    })
final class RestoreCommand extends RepositoryCommand {
  @Option(
      names = "--at",
      paramLabel = "TIME",
      description =
          "Take the last archive up to this time, such as 2h, 14:03 or 2026-12-24T14:03:20, or the one with this id (default: the last).")
  private String at;

  @Option(
      names = "--as",
      paramLabel = "OTHER",
      description =
          "Make a further machine of it, without a network. The present one stays as it is.")
  private String other;

  private Repository repository;
  private Archive archive;

  @Override
  public Integer call() throws IOException, InterruptedException {
    String target = ListedHosts.requireName(other == null ? name : other);
    repository = repository();
    Optional<String> series = settings().map(it -> it.plan().series());
    archive = choose(archivesIn(repository), series);
    if (series.filter(it -> !it.equals(archive.series())).isPresent()) {
      note("WARNING: the archive %s is %s.".formatted(archive.id(), FOREIGN));
    }
    println(
        isLocal()
            ? onThisComputer(LocalMachine.named(target))
            : ListedHosts.with(tls.settings(), it -> onList(it, target)));
    return ExitStatus.OK.code();
  }

  /** Machines of other hosts may have the same name, so this one's own series comes first. */
  private Archive choose(List<Archive> all, Optional<String> series) {
    Optional<Archive> byId = all.stream().filter(it -> it.id().equals(at)).findFirst();
    if (byId.isPresent()) {
      return byId.get();
    } else if (at != null && at.matches("[0-9a-f]{8}")) {
      throw VmftException.badInput("%s has no archive %s of %s", repository, at, name);
    }
    Instant limit = at == null ? Instant.MAX : PastTime.ofOption("--at", at);
    List<Archive> earlier =
        all.reversed().stream()
            .filter(it -> !it.time().truncatedTo(ChronoUnit.SECONDS).isAfter(limit))
            .toList();
    return earlier.stream()
        .filter(it -> series.equals(Optional.of(it.series())))
        .findFirst()
        .or(() -> earlier.stream().findFirst())
        .orElseThrow(() ->
            VmftException.badInput(
                "%s has no archive of %s%s",
                repository,
                name,
                all.isEmpty() ? "" : " before the one of " + text(all.getFirst().time())));
  }

  private String onList(Registry registry, String target) throws IOException, InterruptedException {
    HostService.requireRunning(registry.hosts());
    HostService.refuseClone(registry);
    Fleet fleet = registry.read();
    String host = registry.hosts().self();
    ArchiveOperator.requireNoWitness(fleet, host);
    requireFreeName(fleet.names().contains(target));
    if (fleet.isDraining(host)) {
      throw VmftException.badInput("%s is drained; type this command on another host", host);
    }
    Consumer<Blueprint> check =
        it ->
            fleet
                .conflict(target, it)
                .ifPresent(conflict -> {
                  throw VmftException.badInput(Advice.takenPort(conflict));
                });
    try (FetchedArchive fetched = fetch(MachineFolder.of(registry.hosts(), target).path(), check)) {
      if (Checkup.of(registry, registry.read(), target).holder().isPresent()) {
        var _ = LifecycleCommand.Stop.stop(registry, target, true, this::note);
      }
      if (fleet.names().contains(target)) {
        note(Program.named("Its present volume is set aside; ./vmft copies lists it."));
      }
      return boot(registry, target, fetched);
    }
  }

  private String onThisComputer(LocalMachine machine) throws IOException, InterruptedException {
    requireFreeName(machine.exists());
    if (machine.owner().filter(it -> it.kind() != LocalMachine.Owner.Kind.DETACHED).isPresent()) {
      throw machine.isRunning();
    }
    LocalHostOptions options = LocalHostOptions.of(machine);
    Consumer<Blueprint> check =
        it -> {
          if (it.sharesCard()) {
            throw VmftException.badInput(
                "%s has an --address, which needs a list of hosts; add --as OTHER", name);
          } else if (!machine.isLocked()) {
            PortCheck.requireFree(it.ports());
          }
        };
    try (FetchedArchive fetched = fetch(machine.path(), check)) {
      if (machine.exists()) {
        var _ = new LifecycleCommand.Stop().onThisComputer(machine);
        machine.beginRestore(archive.id());
        note("Its present volume is set aside, in %s".formatted(machine.setAside(Instant.now())));
      }
      machine.setArchitecture(fetched.blueprint().architecture());
      return LocalHostsCommand.withHosts(
          machine,
          options,
          Optional.of(fetched.blueprint().architecture()),
          registry -> boot(registry, machine.name(), fetched));
    }
  }

  private void requireFreeName(boolean exists) {
    if (other != null && (exists || other.equals(name))) {
      throw VmftException.badInput("--as: the name %s is taken; choose another one", other);
    }
  }

  private FetchedArchive fetch(Path folder, Consumer<Blueprint> check) {
    note("Fetching the archive %s of %s.".formatted(archive.id(), text(archive.time())));
    return FetchedArchive.of(repository, archive, folder, other != null, check);
  }

  private String boot(Registry registry, String target, FetchedArchive fetched)
      throws IOException, InterruptedException {
    fetched.boot(registry, target, this::note);
    LocalMachine.named(target).endRestore();
    ArchiveOperator archives = new ArchiveOperator(registry, target, this::note);
    Optional<ArchiveSettings> present = settings();
    if (other == null && present.isEmpty()) {
      archives.plan(
          Optional.of(repository),
          Optional.of(fetched.head().seconds()),
          Optional.of(fetched.head().keep()));
    }
    return UpCommand.awaitProtection(registry, target, false, this::note);
  }
}
