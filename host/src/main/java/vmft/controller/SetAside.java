package vmft.controller;

import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.controller.MachineFiles.Item;
import vmft.fleet.Blueprint;
import vmft.fleet.Copies;
import vmft.fleet.Copy;
import vmft.fleet.Fork;
import vmft.fleet.Progress;
import vmft.fleet.StoreRecord;

/**
 * Precedes every replica. A replica deletes or overwrites all other files of its machine's life, so
 * those that may have data of their own leave that life first.
 */
final class SetAside {
  private static final Progress UNKNOWN = new Progress(Long.MAX_VALUE, 0);

  private SetAside() {}

  /**
   * Blocks.
   *
   * @param used ids of the files that the replica starts from
   */
  static void unlessOlder(Context context, MachineFiles files, Observation seen, Set<String> used)
      throws IOException {
    Blueprint blueprint = seen.blueprint();
    Copies copies = seen.machine().copies();
    Optional<Copy> forked = copies.forkOn(files.host()).map(Fork::left);
    Progress left = Progress.NONE;
    Map<Item, List<String>> others = new EnumMap<>(Item.class);
    for (Item item : Item.values()) {
      List<String> ids =
          files.list(blueprint, item).stream()
              .filter(
                  id -> !used.contains(id) && !hasLapsed(seen, item, new Copy(files.host(), id)))
              .toList();
      others.put(item, ids);
      if (item != Item.SAVED && forked.filter(it -> ids.contains(it.id())).isPresent()) {
        left = files.progress(blueprint, item, forked.get().id());
        // A store that cannot be read proves nothing about the volume beside it.
        left = item == Item.STORE && left.equals(Progress.NONE) ? UNKNOWN : left;
      }
    }
    Optional<String> reason =
        context.decisions().reasonToKeep(copies, files.host(), files.recordedTerm(blueprint), left);
    if (reason.isPresent() && others.values().stream().anyMatch(it -> !it.isEmpty())) {
      Blueprint own =
          files.lives().stream()
              .filter(it -> it.life().equals(blueprint.life()))
              .findFirst()
              .orElse(blueprint);
      Blueprint aside = own.withLife(context.cluster().newId());
      files.move(own, aside, others);
      context.note(
          "WARNING: this host's copy of %s is set aside as %s, because %s. See ./vmft copies",
          seen.machine().name(), aside.life(), reason.get());
    }
    if (reason.isPresent()) {
      files.setRecordedTerm(blueprint, 0);
    }
  }

  /** Such a store no longer fits its volume. */
  private static boolean hasLapsed(Observation seen, Item item, Copy store) {
    return item == Item.STORE
        && seen.machine()
            .faultOf(store)
            .filter(it -> it.state() == StoreRecord.State.LAPSED)
            .isPresent();
  }
}
