package vmft.service.guest;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.service.Mount;
import vmft.service.Names;
import vmft.service.Progress;

/**
 * Finds links among the host's files that lead nowhere in a container, such as those of certbot.
 */
final class CopiedLinks {
  /** The folders that the image or the runtime fills. Only the guest knows what they have. */
  private static final Pattern OF_IMAGE =
      Pattern.compile("/(usr|s?bin|lib\\w*|dev|proc|sys|run|tmp)(/.*)?");

  /** A mounted folder may be a database with millions of files. */
  private static final int MAX_FILES = 20_000;

  private CopiedLinks() {}

  /** Warns about the first such link in each mount of one service. */
  static void check(List<Mount> mounts, Progress progress) {
    for (Mount mount : mounts) {
      sourceOf(mount)
          .flatMap(source -> firstProblem(source, Path.of(mount.target()), mounts))
          .ifPresent(it -> progress.note("WARNING: " + Names.printable(it)));
    }
  }

  /** The file or folder of this host that a mount shows. */
  static Optional<Path> sourceOf(Mount mount) {
    return mount instanceof Mount.Copy copy
        ? Optional.of(copy.source())
        : mount instanceof Mount.Bind bind ? Optional.of(bind.source()) : Optional.empty();
  }

  private static Optional<String> firstProblem(Path source, Path target, List<Mount> mounts) {
    try {
      Path top = source.toRealPath();
      try (Stream<Path> files = Files.walk(top)) {
        for (Path link : files.limit(MAX_FILES).filter(Files::isSymbolicLink).sorted().toList()) {
          Path end =
              target
                  .resolve(top.relativize(link))
                  .resolveSibling(Files.readSymbolicLink(link))
                  .normalize();
          if (Files.exists(link) && !mayExist(end, mounts)) {
            return Optional.of(
                "the link %s leads to %s in the service, where nothing is copied; copy %s there, too"
                    .formatted(link, end, link.toRealPath()));
          }
        }
      }
    } catch (IOException | UncheckedIOException e) {
      // Packing the files reports what is missing or unreadable.
    }
    return Optional.empty();
  }

  private static boolean mayExist(Path inService, List<Mount> mounts) {
    Optional<Mount> around =
        mounts.stream()
            .filter(it -> inService.startsWith(it.target()))
            .max(Comparator.comparingInt(it -> it.target().length()));
    return OF_IMAGE.matcher(inService.toString()).matches()
        || around
            .filter(mount ->
                sourceOf(mount)
                    .map(it -> it.resolve(Path.of(mount.target()).relativize(inService)))
                    .map(it -> Files.exists(it, LinkOption.NOFOLLOW_LINKS))
                    .orElse(true))
            .isPresent();
  }
}
