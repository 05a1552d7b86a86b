package vmft.cli;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.core.VmftException;
import vmft.host.commands.Outcome;
import vmft.host.commands.RunningServices;
import vmft.host.commands.RunningServices.Looks;
import vmft.host.commands.ServiceOperator;
import vmft.host.commands.UpdateWatch;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.BootWish;
import vmft.mail.GuestReleases;
import vmft.mail.Releases;
import vmft.net.Publication;
import vmft.service.guest.Draft;
import vmft.service.guest.Release;
import vmft.service.guest.Version;

@Command(
    name = "rollback",
    description = {
      "Return a machine's services to the last other release that has worked.",
      "",
      "It also cancels an update that is under way. The services' volumes and the options of the machine stay as they are."
    })
final class RollbackCommand extends HistoryCommand {
  @Option(
      names = "--to",
      paramLabel = "NUMBER",
      description = "Return to this one of '${vmft} releases'.")
  private Long to;

  @Option(
      names = "--service",
      paramLabel = "SERVICE",
      description = "Return only this service of the Compose file. Its published ports stay.")
  private String service;

  @Option(names = "--dry-run", description = "Only say what would change.")
  private boolean isDry;

  /**
   * Where a rollback goes.
   *
   * @param changes empty if a release from vmft 1.3 does not say what it was made of
   */
  private record Target(
      long number,
      GuestReleases.Next next,
      Looks looks,
      Optional<List<String>> changes,
      boolean boots) {}

  @Override
  boolean changesRelease() {
    return !isDry;
  }

  @Override
  String with(RunningServices services) throws IOException, InterruptedException {
    String name = services.name();
    Optional<Release> present = services.state().recipe().flatMap(Release::parse);
    Target target = service == null ? whole(services, present) : oneService(services, present);
    Blueprint next = target.looks.of(services.blueprint());
    PortCheck.requireFree(services.registry(), services.blueprint(), next);
    Stream<String> ports =
        Stream.of("published ports " + next.ports().stream().map(Publication::port).toList())
            .filter(_ -> !next.ports().equals(services.blueprint().ports()));
    List<String> changes =
        Stream.concat(target.changes.orElse(List.of("its services")).stream(), ports).toList();
    String what =
        "%s to release %d%s, which changes %s"
            .formatted(
                service == null ? name : "service %s of %s".formatted(service, name),
                target.number,
                target.boots ? " with a boot" : "",
                changes.isEmpty() ? "nothing" : String.join("; ", changes));
    if (isDry) {
      return "rollback would return %s.".formatted(what);
    }
    services.progress().accept("Returning %s.".formatted(what));
    if (target.boots) {
      BootWish wish = BootWish.staged(MachineFolder.newId());
      services.stage(target.next, target.looks, wish);
      hasUpdated = true;
      new ServiceOperator(services.registry(), name, services.progress()).boot(wish);
      var _ = new Outcome(services.registry(), name, services.progress()).protection();
    } else {
      services.begin(target.next, target.looks);
      hasUpdated = true;
    }
    new UpdateWatch(services.registry(), name, services.progress())
        .finish(services.nextNumber(), target.looks);
    return name + " has its previous version again.";
  }

  private Target whole(RunningServices services, Optional<Release> present)
      throws IOException, InterruptedException {
    GuestReleases.State state = services.state();
    Releases.Entry entry =
        state.releases().rollbackTarget(services.name(), Optional.ofNullable(to));
    if (!state.hasHistory() && entry.number() == state.version()) {
      throw VmftException.badInput("%s has release %d already", services.name(), entry.number());
    }
    requireWhole(services, entry);
    Optional<Release> release = read(services, entry);
    Map<String, String> facts = entry.bootFacts();
    return new Target(
        entry.number(),
        new GuestReleases.Next.Kept(entry.number()),
        services.looksOf(entry),
        present.flatMap(now -> release.map(it -> it.changesFrom(now))),
        Stream.of("kind", "sysctls")
            .anyMatch(it ->
                facts.containsKey(it)
                    && !Objects.equals(facts.get(it), state.bootFacts().get(it))));
  }

  private static void requireWhole(RunningServices services, Releases.Entry entry) {
    String architecture = services.blueprint().architecture().toString();
    if (!entry.bootFacts().getOrDefault("processor", architecture).equals(architecture)) {
      throw VmftException.badInput(
          "release %d is for another architecture; to undo --change-arch, repeat it with the old --arch",
          entry.number());
    } else if (!services.state().parts().containsAll(entry.parts())) {
      throw VmftException.badInput(
          "the files of release %d have gone with an earlier guest of %s; use up with its options",
          entry.number(), services.name());
    }
  }

  /** Returns the target for --service: by default, its last other version that has worked. */
  private Target oneService(RunningServices services, Optional<Release> known)
      throws IOException, InterruptedException {
    Release present =
        known.orElseThrow(() ->
            VmftException.badInput(
                "--service needs a release that vmft 2.0 has made; leave it out"));
    if (!present.application().names().contains(service)) {
      throw VmftException.badInput(
          "%s has no service '%s'; choose one of %s",
          services.name(), service, String.join(", ", present.application().names()));
    }
    Releases releases = services.state().releases();
    boolean hasWorked = releases.kept().getLast().hasWorked();
    for (Releases.Entry entry :
        to == null
            ? releases.worked()
            : List.of(releases.rollbackTarget(services.name(), Optional.of(to)))) {
      Optional<Release> next =
          read(services, entry)
              .filter(it -> it.application().names().contains(service))
              .map(it -> present.withServiceOf(it, service))
              .filter(it -> to != null || !hasWorked || !it.changesFrom(present).isEmpty());
      if (next.isPresent()) {
        requireWhole(services, entry);
        Version version =
            Draft.of(
                    next.get(),
                    services.name(),
                    ArchitectureFacts.processor(services.blueprint().architecture()))
                .version(services.state().numbers())
                .returning();
        return new Target(
            entry.number(),
            new GuestReleases.Next.Sent(out -> out.write(version.tar()), true),
            new Looks(Optional.empty(), Optional.empty()),
            Optional.of(next.get().changesFrom(present)),
            false);
      }
    }
    throw VmftException.badInput(
        "%s keeps no other version of %s that has worked; use up --service",
        services.name(), service);
  }
}
