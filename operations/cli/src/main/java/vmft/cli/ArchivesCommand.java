package vmft.cli;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.core.VmftException;
import vmft.host.archive.ArchiveOperator;
import vmft.host.archive.Repository;
import vmft.local.LocalMachine;

@Command(name = "archives", description = "List the archives of a machine, or make one now.")
final class ArchivesCommand extends RepositoryCommand {
  @Option(names = "--now", description = "First let the hosts make one, and wait for it.")
  private boolean makesOne;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (makesOne) {
      makeOne();
    }
    Repository repository = repository();
    List<Repository.Archive> archives = archivesIn(repository);
    Columns table = new Columns("ARCHIVE", "TIME", "RELEASE");
    Optional<String> series = settings().map(it -> it.plan().series());
    for (Repository.Archive it : archives) {
      boolean isForeign = series.filter(own -> !own.equals(it.series())).isPresent();
      table.add(it.id(), text(it.time()), it.release() + (isForeign ? " (" + FOREIGN + ")" : ""));
    }
    println(
        archives.isEmpty()
            ? "%s has no archive of %s yet.".formatted(repository, name)
            : table.toString());
    return ExitStatus.OK.code();
  }

  private void makeOne() throws IOException, InterruptedException {
    if (named.named().isPresent()) {
      throw VmftException.badInput("--now uses the repository of 'up'; leave out --archive");
    } else if (settings().isEmpty()) {
      throw ArchiveOperator.hasNoPlan(name);
    } else if (isLocal() && !LocalMachine.named(name).hasRunningHosts()) {
      throw ArchiveOperator.isStopped(name);
    }
    ListedHosts.with(
        isLocal() ? LocalHostOptions.tlsOf(LocalMachine.named(name)) : tls.settings(),
        registry -> {
          new ArchiveOperator(registry, name, this::note).archiveNow();
          return null;
        });
  }
}
