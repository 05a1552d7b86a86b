package vmft.service;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A program in a container.
 *
 * @param borrowed the mounts of other services, which it has too
 */
public record Service(
    String name,
    Source source,
    Launch launch,
    List<Mount> mounts,
    List<Borrowed> borrowed,
    Lifecycle lifecycle,
    Networking networking,
    Sandbox sandbox) {
  /** Where its files come from. */
  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
  public sealed interface Source {
    /** Where the operator has named it, for messages. */
    String origin();

    /** What a Compose file or a Dockerfile asks for. */
    default Optional<Processor> platform() {
      return Optional.empty();
    }
  }

  /** Debian's packages with their dependencies, on top of busybox. */
  public record Packages(List<String> names) implements Source {
    @Override
    public String origin() {
      return "--package";
    }

    public List<String> withTools() {
      return Stream.concat(
              names.stream(),
              Stream.of(names.contains("busybox-static") ? "busybox-static" : "busybox"))
          .distinct()
          .toList();
    }
  }

  /**
   * A container image.
   *
   * @param reference a name in a registry, an OCI folder or an archive
   * @param folder that relative paths start from
   */
  public record Container(
      String reference, Path folder, Optional<Processor> platform, String origin)
      implements Source {
    public Container(String reference, Path folder, String origin) {
      this(reference, folder, Optional.empty(), origin);
    }
  }

  /**
   * An image that is built on this host.
   *
   * @param context an absolute path, or the URL of a repository
   * @param dockerfile its text, unless the options name a file
   * @param options that buildah, podman and docker all take. Their values may be secrets
   */
  public record Build(
      String context,
      Optional<String> dockerfile,
      List<String> options,
      Optional<Processor> platform,
      String origin)
      implements Source {
    @Override
    public String toString() {
      return "Build[%s]".formatted(context);
    }
  }

  public Service with(Source source, Launch launch, List<Mount> mounts) {
    return new Service(name, source, launch, mounts, borrowed, lifecycle, networking, sandbox);
  }

  /** The volumes and the host's files that another service mounts. */
  public record Borrowed(String service, boolean readOnly) {}
}
