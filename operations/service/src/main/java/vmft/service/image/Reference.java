package vmft.service.image;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import vmft.service.Names;

/**
 * Where an image is, as skopeo takes it.
 *
 * @param transport docker, oci, oci-archive or docker-archive
 * @param place a name in a registry, or an absolute path with an optional {@code :TAG}
 * @param archive the file, if the image is in one
 */
record Reference(String transport, String place, Optional<Path> archive) {
  private static final String REGISTRY = "docker";
  private static final Pattern IN_REGISTRY =
      Pattern.compile(
          "([\\w.-]+(:\\d+)?/)?[a-z0-9][a-z0-9._/-]*(:\\w[\\w.-]*)?(@sha256:[0-9a-f]{64})?");
  private static final Pattern ON_DISK =
      Pattern.compile("(?:(oci|oci-archive|docker-archive):)?([^:]+)(:.+)?");

  /**
   * A name is a path if it begins with {@code .}, {@code /} or a transport, or ends like an
   * archive. So a folder that happens to have the name of an image changes nothing.
   *
   * @throws IllegalArgumentException with one line
   */
  static Reference parse(String text, Path folder) {
    Matcher parts = ON_DISK.matcher(text);
    if (parts.matches()
        && (parts.group(1) != null || parts.group(2).matches("[./].*|.*\\.(tar|tgz|tar\\.gz)"))) {
      return onDisk(
          parts.group(1),
          folder.resolve(parts.group(2)).toAbsolutePath().normalize(),
          Objects.toString(parts.group(3), ""));
    }
    String name = text.replaceFirst("^docker://", "");
    if (name.length() > 400 || !IN_REGISTRY.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "expected an image such as redis:8, ./folder:TAG or ./image.tar");
    }
    // skopeo refuses a tag beside a digest.
    return new Reference(REGISTRY, "//" + name.replaceFirst(":[^:/]+@", "@"), Optional.empty());
  }

  private static Reference onDisk(String transport, Path path, String tag) {
    if (Files.notExists(path)) {
      throw new IllegalArgumentException("there is no file or folder " + path);
    }
    if (!Files.isDirectory(path)) {
      return new Reference(
          transport == null ? kindOf(path) : transport, path + tag, Optional.of(path));
    }
    if (Files.notExists(path.resolve("oci-layout"))) {
      throw new IllegalArgumentException(
          "the folder has no OCI image; for a folder with your program, use --copy");
    }
    return new Reference("oci", path + tag, Optional.empty());
  }

  /** {@code docker save} writes both kinds into one file. */
  private static String kindOf(Path archive) {
    try (HostileTar entries = HostileTar.open(archive, bytes -> {})) {
      boolean isOci = false;
      for (TarArchiveEntry entry = entries.next(); entry != null; entry = entries.next()) {
        List<String> name = Names.stepsOf(entry.getName());
        if (name.equals(List.of("manifest.json"))) {
          return "docker-archive";
        }
        isOci |= name.equals(List.of("oci-layout"));
      }
      if (isOci) {
        return "oci-archive";
      }
    } catch (IOException e) {
      // refused below
    }
    throw new IllegalArgumentException(
        "expected a complete archive of 'docker save' or 'podman save'");
  }

  boolean isInRegistry() {
    return transport.equals(REGISTRY);
  }

  /** Returns the registry, as {@code docker login} names it. */
  String registry() {
    String first = place.substring("//".length()).replaceFirst("^[^/]*$|/.*", "");
    return first.matches("localhost|.*[.:].*") && !first.matches("(index\\.)?docker\\.io")
        ? first
        : DockerLogins.HUB;
  }

  /**
   * Whether the registry is on this computer. Like Docker, vmft lets such a registry do without
   * TLS.
   */
  boolean isOnLoopback() {
    return isInRegistry() && place.matches("//(localhost|127(\\.\\d+){3})(:\\d+)?/.*");
  }

  /** Returns the digest in the image's name, or empty unless it is in a registry and has one. */
  Optional<String> digest() {
    return isInRegistry() && place.contains("@")
        ? Optional.of(place.substring(place.indexOf('@') + 1))
        : Optional.empty();
  }

  /** Returns a reference by digest, which means this image whatever becomes of its tag. */
  Reference pinned(String digest) {
    return isInRegistry()
        ? new Reference(transport, place.replaceFirst("(:[^:/@]+)?(@.*)?$", "@" + digest), archive)
        : this;
  }

  /** Returns a reference to this image in a copy of its archive. */
  Reference in(Path copy) {
    String tag = place.substring(archive.orElseThrow().toString().length());
    return new Reference(transport, copy + tag, Optional.of(copy));
  }

  @Override
  public String toString() {
    return transport + ":" + place;
  }
}
