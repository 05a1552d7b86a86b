package vmft.service.guest;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import vmft.service.Mount.Bind;

/**
 * Packs the host's files that a Compose file mounts, and tells {@code guest-images/runtime/data}
 * about them.
 */
final class HostFiles {
  private final List<Bind> binds;
  private final Parts parts;

  HostFiles(List<Bind> binds, Parts parts) {
    this.binds = binds;
    this.parts = parts;
  }

  /** Where the guest has the host's version. A folder and a part of it are packed once. */
  String sourceOf(Bind bind) {
    Path whole = parts.exists(bind.source()) ? around(bind).get(0).source() : bind.source();
    return Parts.folderOf(parts.add(whole, true)) + "/content" + part(whole, bind);
  }

  /** What a container needs to be replaced for. Read-only files and folders change in place. */
  String identityOf(Bind bind) {
    boolean isFile = parts.isFile(bind.source());
    return bind.isSecret() || (isFile && !bind.readOnly())
        ? parts.keyOf(bind.source(), true)
        : isFile ? "file" : "folder";
  }

  /**
   * A call for each place. Writable ones come first, because they decide what is data. A folder
   * comes before the one around it, which must not take its changes, and a file after it.
   */
  Stream<String> imports() {
    Map<String, Bind> places = new HashMap<>();
    binds.forEach(bind -> places.merge(bind.place(), bind, (a, b) -> a.readOnly() ? b : a));
    return places.values().stream()
        .sorted(
            Comparator.comparing(Bind::readOnly)
                .thenComparing(it -> parts.isFile(it.source()))
                .thenComparing(Bind::place, Comparator.reverseOrder()))
        .map(this::importOf);
  }

  private String importOf(Bind bind) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                bind.place(),
                bind.written(),
                bind.readOnly() ? "ro" : "rw",
                sourceOf(bind),
                parts.exists(bind.source()) ? "present" : "missing"));
    around(bind).stream()
        .map(it -> it.overlay() + "/files/content" + part(it.source(), bind))
        .distinct()
        .forEach(arguments::add);
    return Shell.call("import", arguments.toArray());
  }

  /** The mounts that contain this one, the outermost first. The fourth preview used its overlay. */
  private List<Bind> around(Bind bind) {
    return binds.stream()
        .filter(it -> isInside(bind.source(), it.source()))
        .sorted(Comparator.comparingInt(it -> it.source().getNameCount()))
        .toList();
  }

  private static String part(Path whole, Bind bind) {
    return whole.equals(bind.source()) ? "" : "/" + whole.relativize(bind.source());
  }

  /** Whether a path lies in a folder without passing a symbolic link, which may lead anywhere. */
  private boolean isInside(Path path, Path folder) {
    return path.equals(folder)
        || (path.startsWith(folder) && !parts.isLink(path) && isInside(path.getParent(), folder));
  }
}
