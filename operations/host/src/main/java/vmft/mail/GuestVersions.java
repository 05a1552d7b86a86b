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

/**
 * Gives a running guest a new version of its services; {@code guest-images/runtime/receive} is the
 * other end.
 */
public record GuestVersions(GuestCommand.Route route) {
  private static final String PROGRAM = "/usr/lib/vmft/receive";
  private static final int MAX_ANSWER_BYTES = 1 << 20;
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

  /** What a guest has. Its lines are {@code KEY VALUE}. */
  public record State(List<String> lines) {
    private Stream<String> all(String key) {
      return lines.stream()
          .filter(it -> it.startsWith(key + " "))
          .map(it -> it.substring(key.length() + 1));
    }

    /**
     * Parses words NAME=VALUE, or lines with two words. Of two pairs with one name, the later one
     * counts.
     */
    private Map<String, String> pairs(Stream<String> words, String separator) {
      Map<String, String> pairs = new LinkedHashMap<>();
      words
          .map(it -> it.split(separator, 2))
          .filter(it -> it.length == 2)
          .forEach(it -> pairs.put(it[0], it[1]));
      return pairs;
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

    public long version() {
      return number("version", 0);
    }

    /**
     * Returns the digest of the guest's version, or empty if the update to it is incomplete or has
     * failed.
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

    /** The numbers of the services' addresses, also those of the previous version. */
    public Map<String, Integer> numbers() {
      return pairs(words("numbers"), "=").entrySet().stream()
          .filter(it -> it.getValue().matches("\\d\\d?"))
          .collect(Collectors.toMap(Map.Entry::getKey, it -> Integer.parseInt(it.getValue())));
    }

    /** The digest of each service's container. */
    public Map<String, String> containers() {
      return pairs(all("runs").filter(it -> it.matches("[\\w.-]+ \\w+")), " ");
    }

    /** False for the runtime of release 1.3, whose updates can lose what services have written. */
    public boolean keepsChanges() {
      return lines.contains("keeps changes");
    }

    public Optional<String> recipe() {
      return all("recipe").findFirst();
    }

    /** The host's note about the previous version; empty if there is no such version. */
    public Optional<String> previous() {
      return all("previous").findFirst();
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
    return state.keepsChanges()
        ? List.of()
        : printable(run(NO_INPUT, List.of("machine", "sh", "-c", script)));
  }

  /** Keeps the guest from deleting these parts before their version arrives. */
  public void expect(List<String> parts) throws IOException, InterruptedException {
    var unused =
        ask(NO_INPUT, Stream.concat(Stream.of("expect"), parts.stream()).toArray(String[]::new));
  }

  public void sendPart(String key, Path file) throws IOException, InterruptedException {
    var unused = ask(out -> Files.copy(file, out), "part", key, Long.toString(Files.size(file)));
  }

  /** Gives the guest the runtime for its next boot, after the part with that key. */
  public void sendRuntime(String key, String digest, Path initramfs)
      throws IOException, InterruptedException {
    String bytes = Long.toString(Files.size(initramfs));
    var unused = ask(out -> Files.copy(initramfs, out), "runtime", key, digest, bytes);
  }

  /**
   * Begins an update, which the guest then finishes by itself. Returns the guest's remarks.
   *
   * @param tar the next version; empty for the previous one
   * @param present the number of the version that it replaces
   * @param note one word, for {@link State#previous}
   * @param ports the guest's published TCP ports
   */
  public List<String> begin(Optional<byte[]> tar, long present, String note, List<Integer> ports)
      throws IOException, InterruptedException {
    return printable(
        ask(
            out -> out.write(tar.orElse(new byte[0])),
            tar.isPresent() ? "version" : "rollback",
            Long.toString(present),
            note,
            ports.stream().map(Object::toString).collect(Collectors.joining(" "))));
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
