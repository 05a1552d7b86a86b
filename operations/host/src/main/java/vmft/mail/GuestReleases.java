package vmft.mail;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.host.records.BootWish;
import vmft.machine.Architecture;

/**
 * Gives a running guest a new release of its services; {@code guest-images/runtime/receive} is the
 * other end.
 */
public record GuestReleases(GuestCommand.Route route) {
  private static final String PROGRAM = "/usr/lib/vmft/receive";
  private static final int MAX_ANSWER_BYTES = 8 << 20;
  private static final GuestCommand.Input NO_INPUT = out -> {};

  /**
   * Moves the files of earlier containers out of the folder that the runtime of release 1.3 empties
   * for each new container.
   */
  private static final String SHELTER_FILES =
      """
      for link in /volume/changes/*/.current; do
        folder=${link%/*}
        case $folder in *+*) continue ;; esac
        for earlier in "$folder"/*/; do
          [ -d "$earlier" ] && [ "$earlier" != "$folder/$(readlink "$link")/" ] || continue
          mv "$earlier" "$(mktemp -u "$folder+aside.XXXXXX")" || exit
        done
      done
      sync\
      """;

  /** Lets the services of the previous version stop first, and prints a line if that is new. */
  private static final String STOP_FIRST =
      """
      . /services/.runtime && . /usr/lib/vmft/versions && read_state && [ -n "$previous" ] || exit 0
      locate_version "$previous"
      grep -q "^starts_first='true'" "$files"/*/settings || exit 0
      sed -i -E "s/^(starts_first='?)true/\\1false/" "$files"/*/plan "$files"/*/settings &&
        echo "The old containers stop first, because a runtime of release 1.3 can lose files otherwise."
      """;

  /**
   * Copies the guest's disk to the volume, as a part under each of its keys, if a release needs it
   * and it takes at most half of the room. The runtime of vmft 1.3 also has to leave its first
   * version there.
   */
  private static final String KEEP_OWN_PARTS =
      """
      store=/volume/versions
      . /services/.runtime && mkdir -p $store/parts && chmod 700 $store || exit
      if [ ! -e /usr/lib/vmft/history ]; then
        . /usr/lib/vmft/versions && read_state && mkdir -p "$home" && rm -rf "$home/0" && cp -a /built-in "$home/0" || exit
        for each in "$home"/[0-9]*/; do [ -e "$each.boot" ] || echo "processor=$1 $boot" | sed -E 's/(kernel|runtime)=[^ ]*//g' >"$each.boot"; done
        [ -e "$home/state" ] || echo 0 >"$home/state"
        touch "$home/state"
      fi
      disk=$(awk '$2 == "/images" { print $1; exit }' /proc/mounts) copy=$store/parts/disk.$$.new
      trap 'rm -f $copy' EXIT
      for key in $(ls /images); do
        [ ! -e "$store/parts/$key" ] && grep -qs "^parts=.*$key" $store/*/*/.machine || continue
        [ -e $copy ] || { [ $(($(blockdev --getsize64 "$disk") * 2)) -le $(($(stat -f -c '%a * %S' /volume))) ] && cat "$disk" >$copy && sync; } ||
          { echo 'its volume has no room for the files of the old guest, so no rollback reaches their releases' && break; }
        ln $copy "$store/parts/$key"
      done
      sync\
      """;

  /**
   * Parses words NAME=VALUE, or lines with two words. Of two with one name, the later one counts.
   */
  static Map<String, String> pairs(Stream<String> words, String separator) {
    Map<String, String> pairs = new LinkedHashMap<>();
    words
        .map(it -> it.split(separator, 2))
        .filter(it -> it.length == 2)
        .forEach(it -> pairs.put(it[0], it[1]));
    return pairs;
  }

  /** What a guest has. Its lines are {@code KEY VALUE}. */
  public record State(List<String> lines) {
    private Stream<String> all(String key) {
      return lines.stream()
          .filter(it -> it.startsWith(key + " "))
          .map(it -> it.substring(key.length() + 1));
    }

    private Stream<String> words(String key) {
      return all(key).flatMap(it -> Stream.of(it.split(" ")));
    }

    private long number(String key, int index) {
      return words(key)
          .skip(index)
          .findFirst()
          .filter(it -> it.matches("\\d{1,12}"))
          .map(Long::parseLong)
          .orElse(0L);
    }

    /** The number of the latest release. */
    public long version() {
      return number("version", 0);
    }

    /**
     * Returns the digest of that release, or empty if the update to it is incomplete or has failed.
     */
    public Optional<String> digest() {
      return all("digest").findFirst();
    }

    /** What only a boot changes. */
    public Map<String, String> bootFacts() {
      return pairs(words("boot"), "=");
    }

    public Set<String> parts() {
      return all("part").collect(Collectors.toSet());
    }

    /** The numbers of the services' addresses, also those of earlier releases. */
    public Map<String, Integer> numbers() {
      return pairs(words("numbers"), "=").entrySet().stream()
          .filter(it -> it.getValue().matches("\\d\\d?"))
          .collect(Collectors.toMap(Map.Entry::getKey, it -> Integer.parseInt(it.getValue())));
    }

    /** The digest of each service's container. */
    public Map<String, String> containers() {
      return pairs(all("runs").filter(it -> it.matches("[\\w.-]+ \\w+")), " ");
    }

    /** False for the runtime of vmft 1.3, whose updates can lose what services have written. */
    public boolean hasHistory() {
      return all("current").findAny().isPresent();
    }

    /** What the release that should run was made of, in JSON. */
    public Optional<String> recipe() {
      return all("recipe").findFirst();
    }

    /** A runtime of vmft 1.3 knows only the previous version, and not its number. */
    public Releases releases() {
      return hasHistory()
          ? Releases.parse(number("current", 0), all("release"))
          : Releases.parse(
              version(),
              Stream.concat(
                  all("previous")
                      .map(note -> "%d 0 worked previous|||%s".formatted(version() - 1, note)),
                  Stream.of(
                      "%d 0 %s present|||"
                          .formatted(version(), digest().isPresent() ? "worked" : "failed"))));
    }

    /** What deleting each part would free at least. Some share a file. */
    public Map<String, Long> partBytes() {
      return all("size")
          .filter(it -> it.matches("\\w+ \\d{1,12} 1"))
          .map(it -> it.split(" "))
          .collect(Collectors.toMap(it -> it[0], it -> Long.parseLong(it[1]), Math::min));
    }

    public long freeBytes() {
      return number("room", 0) * number("room", 2);
    }

    public long volumeBytes() {
      return number("room", 1) * number("room", 2);
    }

    @Override
    public String toString() {
      return "State[version %d]".formatted(version()); // the recipe has secrets
    }
  }

  public State describe() throws IOException, InterruptedException {
    return new State(ask(NO_INPUT, "describe"));
  }

  /**
   * Keeps a runtime of release 1.3 from losing files in the next update. Returns its remarks.
   *
   * @param isRollback otherwise the caller must refuse the order start-first
   */
  public List<String> guardFiles(State state, boolean isRollback)
      throws IOException, InterruptedException {
    String script = isRollback ? SHELTER_FILES + "\n" + STOP_FIRST : SHELTER_FILES;
    return state.hasHistory()
        ? List.of()
        : printable(run(NO_INPUT, List.of("machine", "sh", "-c", script)));
  }

  /** Keeps the guest from deleting these parts before their release arrives. */
  public void expect(List<String> parts) throws IOException, InterruptedException {
    var _ =
        ask(NO_INPUT, Stream.concat(Stream.of("expect"), parts.stream()).toArray(String[]::new));
  }

  public void sendPart(String key, Path file) throws IOException, InterruptedException {
    var _ = ask(out -> Files.copy(file, out), "part", key, Long.toString(Files.size(file)));
  }

  /** Gives the guest the runtime for its next boot, after the part with that key. */
  public void sendRuntime(String key, String digest, Path initramfs)
      throws IOException, InterruptedException {
    String bytes = Long.toString(Files.size(initramfs));
    var _ = ask(out -> Files.copy(initramfs, out), "runtime", key, digest, bytes);
  }

  /** A release for a guest that has its parts. */
  public sealed interface Next {
    /**
     * A new one.
     *
     * @param tar writes its files
     * @param discards whether it may leave data behind
     */
    record Sent(GuestCommand.Input tar, boolean discards) implements Next {}

    /** A copy of one that the guest keeps. */
    record Kept(long number) implements Next {}
  }

  /**
   * Begins an update, which the guest then finishes by itself. Returns the guest's remarks.
   *
   * @param latest the number of the release before it
   * @param note one word, for {@link Releases.Entry#note} of the last release that has worked
   * @param ports the guest's published TCP ports
   * @param wish of the boot for which the release waits instead
   */
  public List<String> begin(
      Next next, long latest, String note, List<Integer> ports, Optional<BootWish> wish)
      throws IOException, InterruptedException {
    String number = Long.toString(latest);
    String targets = ports.stream().map(Object::toString).collect(Collectors.joining(" "));
    String word = wish.map(BootWish::word).orElse("");
    return printable(
        switch (next) {
          case Next.Sent it ->
              ask(it.tar, "version", number, note, targets, word, it.discards ? "discard" : "");
          case Next.Kept it ->
              ask(NO_INPUT, "rollback", number, note, targets, word, Long.toString(it.number));
        });
  }

  /** Returns what a kept release was made of, in JSON; empty if the guest does not know. */
  public String recipeOf(long release) throws IOException, InterruptedException {
    return String.join("", ask(NO_INPUT, "recipe", Long.toString(release)));
  }

  /** Starts the services that a boot has held back. */
  public void resume() throws IOException, InterruptedException {
    var _ = ask(NO_INPUT, "resume");
  }

  public void drop(long release) throws IOException, InterruptedException {
    var _ = ask(NO_INPUT, "drop", Long.toString(release));
  }

  public void keep(int releases) throws IOException, InterruptedException {
    var _ = ask(NO_INPUT, "keep", Integer.toString(releases));
  }

  /** Lets the kept releases outlive this guest. Returns a remark if they cannot. */
  public List<String> keepOwnParts(Architecture architecture)
      throws IOException, InterruptedException {
    return printable(
        run(
            NO_INPUT,
            List.of("machine", "sh", "-c", KEEP_OWN_PARTS, "sh", architecture.toString())));
  }

  /** The last output of the container that has failed an update. */
  public List<String> failedOutput() throws IOException, InterruptedException {
    return printable(ask(NO_INPUT, "failure"));
  }

  private static List<String> printable(List<String> lines) {
    return lines.stream().map(it -> it.replaceAll("[\\p{Cc}&&[^\\t]]", "?")).toList();
  }

  private List<String> ask(GuestCommand.Input input, String... arguments)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("machine", PROGRAM));
    words.addAll(List.of(arguments));
    return run(input, words);
  }

  private List<String> run(GuestCommand.Input input, List<String> words)
      throws IOException, InterruptedException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    GuestCommand.run(route, words, input, GuestCommand.limited(out, MAX_ANSWER_BYTES));
    return out.toString(UTF_8).lines().toList();
  }
}
