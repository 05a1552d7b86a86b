package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.commands.RunningServices;
import vmft.host.decisions.UpdatePlan;
import vmft.mail.GuestReleases;
import vmft.service.Service;
import vmft.service.guest.Draft;
import vmft.service.guest.GuestBuilder;
import vmft.service.guest.Release;
import vmft.service.guest.Version;

/**
 * Brings the files of a release to a running guest.
 *
 * @param missing the packed parts that the guest lacks, by key
 * @param bytes of those
 */
record ReleaseDelivery(
    GuestBuilder builder,
    Draft draft,
    Version version,
    Map<String, Path> missing,
    long bytes,
    RunningServices services) {
  GuestReleases.Next release(boolean discards) {
    return new GuestReleases.Next.Sent(out -> out.write(version.tar()), discards);
  }

  /**
   * @param dropped the releases that make room for them
   */
  void sendParts(List<Long> dropped) throws IOException, InterruptedException {
    services.guest().expect(version.parts());
    for (long release : dropped) {
      services
          .progress()
          .accept("Release %d of %s goes, to make room.".formatted(release, services.name()));
      services.guest().drop(release);
    }
    for (Map.Entry<String, Path> part : missing.entrySet()) {
      services.guest().sendPart(part.getKey(), part.getValue());
    }
  }

  /**
   * Gives the guest this host's runtime for its next boot, if that is another one.
   *
   * @param otherBytes that the update needs on the volume; they come first
   */
  void sendRuntime(long otherBytes) throws IOException, InterruptedException {
    GuestReleases.State state = services.state();
    if (draft.hasOtherKernelThan(state.bootFacts())) {
      services
          .progress()
          .accept(
              "%s keeps its kernel and runtime. To boot it with new ones, add --refresh."
                  .formatted(services.name()));
    }
    Optional<Draft.NextRuntime> runtime = draft.runtimeFor(state.bootFacts());
    if (runtime.isEmpty()) {
      return;
    }
    String key = runtime.get().key();
    Path part = builder.packRuntime(draft);
    long all = otherBytes + Files.size(part) + Files.size(runtime.get().initramfs());
    if (UpdatePlan.withReserve(all, state) > state.freeBytes()) {
      services
          .progress()
          .accept(
              "WARNING: the volume of %s has no room for a new runtime."
                  .formatted(services.name()));
      return;
    }
    services.guest().expect(List.of(key));
    services.guest().sendPart(key, part);
    services.guest().sendRuntime(key, runtime.get().digest(), runtime.get().initramfs());
  }

  void requireImages(UpdatePlan.Boot boot) {
    if (boot.withNewGuest()) {
      draft.requireImage();
    }
  }

  /** The runtime of release 1.3 copies a container's files while that container writes them. */
  void requireSafeOrder() {
    Map<String, String> containers = services.state().containers();
    for (Service service : draft.application().services()) {
      String next = version.digestOf(service.name());
      if (!services.state().hasHistory()
          && service.lifecycle().startsFirst()
          && !containers.getOrDefault(service.name(), next).equals(next)) {
        throw new VmftException(
            Failure.FAILED,
            Program.named(
                    "%s keeps its services: its runtime is of release 1.3, and can lose files with the order start-first. Use stop-first, or boot a new runtime: ./vmft up with all options and --refresh, then ./vmft stop %1$s --power-off && ./vmft start %1$s")
                .formatted(services.name()));
      }
    }
  }

  /** Says what differs from the release that runs. */
  List<String> changes() {
    return services
        .state()
        .recipe()
        .flatMap(Release::parse)
        .map(version.release()::changesFrom)
        .orElse(List.of());
  }

  /** Says what happens to the containers. */
  String containers() {
    Map<String, String> containers = new LinkedHashMap<>(services.state().containers());
    List<String> changes = new ArrayList<>();
    for (Service service : draft.application().services()) {
      String old = containers.remove(service.name());
      String title = draft.application().routed() ? service.name() : "its service";
      if (old == null) {
        changes.add(title + " is added");
      } else if (!old.equals(version.digestOf(service.name()))) {
        changes.add(
            title
                + (service.lifecycle().startsFirst()
                    ? " gets a new container beside the old one"
                    : " restarts"));
      }
    }
    containers.keySet().forEach(it -> changes.add(it + " is removed"));
    return changes.isEmpty() ? "no service restarts" : String.join(", ", changes);
  }
}
