package vmft.service.guest;

import static vmft.service.guest.Shell.call;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import vmft.json.Json;
import vmft.service.Application;
import vmft.service.Mount;
import vmft.service.Names;
import vmft.service.Service;
import vmft.service.image.Image;

/** The mounts of the services, as calls of {@code guest-images/runtime/container}. */
final class MountCalls {
  private final Map<String, List<Mount>> mounts = new TreeMap<>();
  private final Parts parts;
  private final HostFiles hostFiles;

  MountCalls(Application application, Map<String, Image> images, Parts parts) {
    this.parts = parts;
    this.hostFiles = new HostFiles(application.binds(), parts);
    for (Service service : application.services()) { // each comes after those that it borrows from
      Map<String, Mount> all = new TreeMap<>();
      images
          .get(service.name())
          .config()
          .volumes()
          .forEach(path -> all.put(path, Mount.Volume.unnamed(service.name(), path)));
      for (Service.Borrowed borrowed : service.borrowed()) {
        mounts.get(borrowed.service()).stream()
            .flatMap(it -> lent(it, borrowed.readOnly()))
            .forEach(it -> all.put(it.target(), it));
      }
      service.mounts().forEach(mount -> all.put(mount.target(), mount));
      mounts.put(service.name(), List.copyOf(all.values()));
    }
  }

  private static Stream<Mount> lent(Mount mount, boolean readOnly) {
    if (mount instanceof Mount.Volume it) {
      return Stream.of(new Mount.Volume(it.target(), it.name(), readOnly || it.readOnly(), false));
    }
    return mount instanceof Mount.Bind it
        ? Stream.of(
            new Mount.Bind(
                it.target(),
                it.source(),
                it.written(),
                it.place(),
                it.overlay(),
                readOnly || it.readOnly(),
                it.isSecret()))
        : Stream.empty();
  }

  Stream<String> imports() {
    return hostFiles.imports();
  }

  /** Each comes after those above it. */
  Stream<String> of(Service service) {
    return mounts.get(service.name()).stream().map(it -> callOf(it, hostFiles::sourceOf));
  }

  /** Returns a service's calls without the parts that can change in a running container. */
  Stream<String> identityOf(Service service) {
    return mounts.get(service.name()).stream().map(it -> callOf(it, hostFiles::identityOf));
  }

  /** The name of a text's file among the settings of its service. */
  static String fileOf(Mount.Text text) {
    return "text-" + Names.digest(text.target());
  }

  private String callOf(Mount mount, Function<Mount.Bind, String> sourceOf) {
    if (mount instanceof Mount.Volume volume) {
      return call(
          "volume",
          volume.target(),
          access(volume.readOnly()),
          volume.name(),
          volume.filled() ? "copy" : "nocopy");
    }
    if (mount instanceof Mount.Memory memory) {
      String options =
          Json.line(
              Stream.concat(Stream.of("nosuid", "nodev", "noexec"), memory.options().stream())
                  .toList());
      return call("in_memory", memory.target(), options.substring(1, options.length() - 1));
    }
    if (mount instanceof Mount.Bind bind) {
      return call(
          "bound", bind.target(), access(bind.readOnly()), bind.place(), sourceOf.apply(bind));
    }
    if (mount instanceof Mount.Text text) {
      return call("text", text.target(), fileOf(text), text.owner(), text.mode());
    }
    if (mount instanceof Mount.Device device) {
      return call("device", device.target(), device.path());
    }
    Mount.Copy copy = (Mount.Copy) mount;
    return call(
        "merged", copy.target(), Parts.folderOf(parts.add(copy.source(), false)), copy.name());
  }

  private static String access(boolean readOnly) {
    return readOnly ? "ro" : "rw";
  }
}
