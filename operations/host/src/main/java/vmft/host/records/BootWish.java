package vmft.host.records;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a command wants of the next boot of a machine with services; see {@code
 * guest-images/runtime/wish}. It is the first of the kernel's arguments. The volume takes each wish
 * once, and the boot after a power-off has none, so a restored volume runs its own release.
 */
public record BootWish(String word) {
  /** The volume's release runs. */
  public static final BootWish NONE = new BootWish("none");

  private static final String ARGUMENT = "vmft.wish=";
  private static final Pattern AT_START = Pattern.compile("^vmft\\.wish=(\\S*) ?");

  /**
   * The guest's own release, which options have described.
   *
   * @param replaces whether it may lack options of the volume's release
   * @param discards whether it may leave data behind
   */
  public static BootWish built(String id, boolean replaces, boolean discards) {
    return new BootWish(
        "built." + id + (replaces ? ".replace" : "") + (discards ? ".discard" : ""));
  }

  /** The own release of a guest that a command has only named. */
  public static BootWish offered(String id) {
    return new BootWish("offered." + id);
  }

  /** The release that the running guest has been given for this wish. */
  public static BootWish staged(String id) {
    return new BootWish("staged." + id);
  }

  /** No service starts until a command says which release should run. */
  public static BootWish held(String id) {
    return new BootWish("held." + id);
  }

  public static Optional<BootWish> of(Blueprint blueprint) {
    return blueprint
        .get(Setting.APPEND)
        .map(AT_START::matcher)
        .filter(Matcher::find)
        .map(it -> new BootWish(it.group(1)));
  }

  /** Returns the machine for a boot after a power-off. */
  public static Blueprint fulfilled(Blueprint blueprint) {
    return of(blueprint).isPresent() ? NONE.in(blueprint) : blueprint;
  }

  /** Returns kernel arguments without a wish. */
  public static String remove(String arguments) {
    return AT_START.matcher(arguments).replaceFirst("");
  }

  public boolean isBuilt() {
    return word.startsWith("built.");
  }

  /** Returns a machine with this wish in place of its own. */
  public Blueprint in(Blueprint blueprint) {
    String others = remove(blueprint.get(Setting.APPEND).orElse(""));
    return blueprint.with(Setting.APPEND, ARGUMENT + word + (others.isEmpty() ? "" : " " + others));
  }
}
