package vmft.host.commands;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.DurableFile;
import vmft.host.decisions.UpRequest;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.Setting;
import vmft.image.GuestFiles;
import vmft.json.Json;
import vmft.run.GuestCache;
import vmft.run.GuestFile;

/**
 * The last two versions of a machine's services that an {@code up} on this host has started, with
 * their guests. {@code vmft rollback} returns to one of them.
 *
 * @param present what the machine is made of now
 */
record ServiceVersions(MachineFolder folder, Blueprint present) {
  /** One blueprint on each line, the newest first. */
  private Path list() {
    return folder.versions(present).resolve("blueprints.jsonl");
  }

  private Path guests() {
    return folder.versions(present).resolve("guest");
  }

  /** The newest one with another guest than the present one, and with its architecture. */
  Optional<Blueprint> previous() throws IOException {
    return all()
        .filter(it -> isOther(it) && it.architecture() == present.architecture())
        .findFirst();
  }

  private Stream<Blueprint> all() throws IOException {
    return (Files.exists(list()) ? new String(Files.readAllBytes(list()), UTF_8) : "")
        .lines()
        .flatMap(line -> Blueprint.parse(line).stream());
  }

  private boolean isOther(Blueprint version) {
    return !version.get(Setting.GUEST).equals(present.get(Setting.GUEST));
  }

  /**
   * Adds the present one, and forgets all others but the previous one.
   *
   * @param guest its files on this host
   * @return whether the newest one has been another
   */
  boolean addPresent(GuestFiles guest) throws IOException {
    boolean replaces = all().limit(1).anyMatch(this::isOther);
    // The machine's own files can be linked, even if the originals are on another file system.
    Stream<Path> own =
        Blueprints.guestFiles(present).stream()
            .map(it -> folder.guest(present).resolve(it.sha256()));
    Seeding.stock(guests(), present, Stream.concat(own, guest.parts().stream()).toList());
    List<Blueprint> kept = new ArrayList<>(List.of(present));
    previous().ifPresent(kept::add);
    keepOnly(kept);
    return replaces;
  }

  /** The present one has failed to start, so no rollback returns to it. */
  void forgetPresent() throws IOException {
    keepOnly(previous().stream().toList());
  }

  private void keepOnly(List<Blueprint> kept) throws IOException {
    String text = kept.stream().map(Json::line).collect(Collectors.joining("\n", "", "\n"));
    DurableFile.replace(list(), text.getBytes(UTF_8), DurableFile.PRIVATE);
    new GuestCache(guests(), 0)
        .prune(
            kept.stream().flatMap(it -> paths(it).values().stream()).collect(Collectors.toSet()));
  }

  /** What {@code up} would request for that version. The volume keeps its size. */
  UpRequest requestFor(Blueprint version) {
    Map<Setting, String> given = new TreeMap<>(version.settings());
    given.keySet().removeIf(it -> it != Setting.GUEST && !present.chosen().contains(it));
    given.keySet().removeAll(Set.of(Setting.VOLUME, Setting.DURABLE, Setting.KEEP));
    return new UpRequest(given, Optional.of(version), true, false, false, Set.of(), false);
  }

  /**
   * @throws IOException if a file is missing or damaged
   */
  GuestFiles guestOf(Blueprint version) throws IOException {
    Map<Path, Path> paths = paths(version);
    for (GuestFile file : Blueprints.guestFiles(version)) {
      if (!file.equalsContentOf(paths.get(file.path()))) {
        throw new IOException(
            paths.get(file.path())
                + " is missing or damaged; repeat the up of the previous version instead");
      }
    }
    return GuestFiles.parse(version.files()).map(paths::get);
  }

  /** Where each of its files is kept, by its original path. */
  private Map<Path, Path> paths(Blueprint version) {
    Map<Path, Path> paths = new HashMap<>();
    Blueprints.guestFiles(version)
        .forEach(it -> paths.put(it.path(), guests().resolve(it.sha256())));
    return paths;
  }
}
