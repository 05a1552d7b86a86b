package vmft.service;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A program in a container.
 *
 * @param networks its names in each of them. Services reach each other if they share one
 */
public record Service(
    String name,
    Source source,
    Launch launch,
    List<Mount> mounts,
    Lifecycle lifecycle,
    Map<String, List<String>> networks) {
  /** Where its files come from. */
  public sealed interface Source {}

  /** Debian's packages with their dependencies, on top of busybox. */
  public record Packages(List<String> names) implements Source {}

  /**
   * A container image.
   *
   * @param reference a name in a registry, an OCI folder or an archive
   * @param folder that relative paths start from
   * @param origin where the operator has named it, for messages
   */
  public record Container(String reference, Path folder, String origin) implements Source {}
}
