package vmft.cli;

import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import vmft.control.ThisHost;
import vmft.core.VmftException;
import vmft.host.archive.ArchiveOperator;
import vmft.host.archive.ArchiveSettings;
import vmft.host.archive.Repository;
import vmft.host.files.MachineFolder;
import vmft.local.LocalMachine;

/** A command that reads a machine's repository: the one that it names, or that the hosts know. */
abstract class RepositoryCommand extends Subcommand {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss").withZone(ZoneId.systemDefault());

  /** What an archive of another series may be. */
  static final String FOREIGN = "perhaps of an earlier machine";

  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the machine.")
  String name;

  @Mixin RepositoryOptions named;
  @Mixin TlsOptions tls;

  /** Whether the machine is one of this computer's, or would become one. */
  final boolean isLocal() {
    return ThisHost.list(tls.settings()).isEmpty()
        || tls.machines(this::note).folder(ListedHosts.requireName(name)).isPresent();
  }

  /** Returns what the machine's hosts know of its repository. */
  final Optional<ArchiveSettings> settings() throws IOException, InterruptedException {
    return isLocal()
        ? ArchiveSettings.read(
            LocalMachine.named(ListedHosts.requireName(name))
                .path()
                .resolve(MachineFolder.ARCHIVE_SETTINGS))
        : ListedHosts.with(
            tls.settings(),
            it -> new ArchiveOperator(it, name, this::note).settings(it.read(name)));
  }

  final Repository repository() throws IOException, InterruptedException {
    Optional<Repository> typed = named.named();
    return typed.isPresent()
        ? typed.get()
        : settings()
            .map(ArchiveSettings::repository)
            .orElseThrow(() ->
                VmftException.badInput(
                    "no host knows a repository of %s; name one with %s and %s",
                    name, RepositoryOptions.NAME, RepositoryOptions.PASSWORD));
  }

  /** Returns the machine's archives, the oldest first. */
  final List<Repository.Archive> archivesIn(Repository repository) {
    try {
      return repository.archivesOf(ListedHosts.requireName(name));
    } catch (IOException e) {
      throw RepositoryOptions.failure(repository, e);
    }
  }

  /** Writes a time as {@code --at} takes it. */
  static String text(Instant time) {
    return TIME.format(time);
  }
}
