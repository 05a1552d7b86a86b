package vmft.cli;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.records.VolumeSetting;
import vmft.machine.Architecture;
import vmft.service.Application;
import vmft.service.Mount;
import vmft.service.guest.GuestBuilder;
import vmft.setup.GuestFolder;

/**
 * What a guest with services says about its machine; see {@link GuestBuilder}.
 *
 * @param images of its services, with their digests
 * @param routed whether it comes from a Compose file
 * @param volume unless an option or an existing machine has another one
 * @param ports as {@code --publish} takes them, unless an option names another network
 */
record ServiceGuest(String images, boolean routed, VolumeSetting volume, List<String> ports) {
  /** The default volume. Its file has only what is in use. */
  private static final VolumeSetting USUAL_VOLUME =
      new VolumeSetting(VolumeSetting.ONLY_SIZE, 4L << 30);

  /** What the guest of an application would say, except its images. */
  static ServiceGuest of(Application application) {
    return new ServiceGuest(
        "",
        application.routed(),
        USUAL_VOLUME,
        application.ports().stream().map(Application.Port::publication).toList());
  }

  /** What is known of a guest whose release no option describes. */
  static ServiceGuest withoutPorts(boolean routed) {
    return new ServiceGuest("", routed, USUAL_VOLUME, List.of());
  }

  /** Reads the guest in a folder. Returns empty if it has no services. */
  static Optional<ServiceGuest> in(Path folder) {
    if (!GuestFolder.isOne(folder)) {
      return Optional.empty();
    }
    try {
      return GuestFolder.property(folder, "service.images")
          .map(images ->
              new ServiceGuest(
                  images,
                  GuestFolder.property(folder, "service.routed").filter("true"::equals).isPresent(),
                  GuestFolder.property(folder, "service.volume")
                      .map(VolumeSetting::parse)
                      .orElse(USUAL_VOLUME),
                  GuestFolder.property(folder, "service.publish")
                      .map(it -> List.of(it.split(" ")))
                      .orElse(List.of())));
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, folder + ": " + e.getMessage(), e);
    }
  }

  /**
   * @param mib null if no option names it
   */
  static void requireMemory(Integer mib) {
    if (mib != null
        && (mib < GuestBuilder.MIN_MEMORY_MIB || mib > Architecture.AMD64.maxMemoryMiB)) {
      throw VmftException.badInput(
          "--memory: a machine with services needs %d to %d MiB, or up to %d on amd64, not %d",
          GuestBuilder.MIN_MEMORY_MIB,
          Architecture.RISCV64.maxMemoryMiB,
          Architecture.AMD64.maxMemoryMiB,
          mib);
    }
  }

  /**
   * @param given null without the option
   */
  void check(VolumeSetting given) {
    if (given == null || given.path().equals(USUAL_VOLUME.path())) {
      return;
    }
    if (routed || given.isRoot()) {
      throw VmftException.badInput(
          "--volume: %sto set the size of all that the machine writes: --volume %s",
          routed ? "the Compose file names the paths; " : "name a folder, or ",
          new VolumeSetting(USUAL_VOLUME.path(), given.bytes()));
    }
    try {
      if (!Mount.requireTarget(given.path()).equals(given.path().replaceFirst("/$", ""))) {
        throw new IllegalArgumentException(
            "expected a plain path such as /data, found " + given.path());
      }
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, "--volume: " + e.getMessage(), e);
    }
  }

  /**
   * Refuses ports that are bound to one address, because everyone reaches the ports of a machine
   * with its own address.
   */
  void requireNoPrivatePorts() {
    ports.stream()
        .filter(it -> routed && it.matches("(?!0\\.0\\.0\\.0).*:.*:.*"))
        .findFirst()
        .ifPresent(port -> {
          throw VmftException.badInput(
              "the port %s would be open to the whole network of the machine; leave out its address, or --address, --bridge and --switch",
              port);
        });
  }
}
