package vmft.find;

import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import vmft.core.MachineId;

/** The rule for names, as pure functions. An <i>id</i> is a machine's name with its hash. */
final class Names {
  private Names() {}

  /**
   * The ids with this whole name in the first kind that has any; otherwise all that begin with it.
   *
   * @param kinds the ids of each kind of machine, by precedence; asked only as far as needed
   */
  static List<String> select(String name, List<Supplier<Collection<String>>> kinds) {
    for (Supplier<Collection<String>> kind : kinds) {
      List<String> whole = kind.get().stream().filter(id -> isWhole(name, id)).toList();
      if (!whole.isEmpty()) {
        return whole.contains(name) ? List.of(name) : whole;
      }
    }
    var all = kinds.stream().flatMap(it -> it.get().stream());
    return all.filter(id -> id.startsWith(name)).distinct().toList();
  }

  /** The candidates that meet the first wish that any of them meets; otherwise all. */
  static <T> List<T> prefer(List<T> candidates, List<Predicate<T>> wishes) {
    var met = wishes.stream().map(wish -> candidates.stream().filter(wish).toList());
    return met.filter(it -> !it.isEmpty()).findFirst().orElse(candidates);
  }

  static boolean isWhole(String name, String id) {
    return name.equals(id) || name.equals(MachineId.displayName(id));
  }

  /** What a user can type to tell these ids apart: the hashes stay only if names are equal. */
  static List<String> shown(List<String> ids) {
    List<String> names = ids.stream().map(MachineId::displayName).distinct().toList();
    return names.size() == ids.size() ? names : ids;
  }
}
