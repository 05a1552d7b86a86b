package vmft.log;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.core.MachineId;
import vmft.core.Term;

/**
 * Identifies a machine and everything that determines its initial state. Two replicas can pair only
 * if they would start the same machine.
 *
 * @param term in which the primary of this pair runs the machine
 * @param imageDigest SHA-256 of the guest image in hexadecimal; for a guest made of several files,
 *     one per file: {@code kernel=…,initrd=…}
 * @param configuration the machine configuration in canonical text, one {@code name=value} per line
 * @param engine name and version of the CPU engine. Different engines give the same results;
 *     different versions of one engine might not
 * @param powerOnEpochNanos wall clock at guest time 0, in nanoseconds since 1970 UTC
 */
public record MachineIdentity(
    Term term, String imageDigest, String configuration, String engine, long powerOnEpochNanos) {
  private static final Pattern BOARD = Pattern.compile("board=\\S*-(\\d{1,9})(?=\\s|$)");

  public MachineId machine() {
    return term.machine();
  }

  /** Returns this identity with another term. */
  public MachineIdentity in(Term other) {
    return new MachineIdentity(other, imageDigest, configuration, engine, powerOnEpochNanos);
  }

  public MachineIdentity withImage(String other) {
    return new MachineIdentity(term, other, configuration, engine, powerOnEpochNanos);
  }

  public MachineIdentity withConfiguration(String other) {
    return new MachineIdentity(term, imageDigest, other, engine, powerOnEpochNanos);
  }

  public MachineIdentity withEngine(String other) {
    return new MachineIdentity(term, imageDigest, configuration, other, powerOnEpochNanos);
  }

  /**
   * The version of the machine, which releases raise when guests get other results. A higher one
   * can continue a machine of a lower one, but not replay its log. 0 if there is none.
   */
  public int machineVersion() {
    Matcher board = BOARD.matcher(configuration);
    return board.lookingAt() ? Integer.parseInt(board.group(1)) : 0;
  }

  /**
   * Returns this identity as a replica of another release continues it: with that replica's board
   * and engine.
   */
  public MachineIdentity continuedBy(MachineIdentity other) {
    String board = other.configuration.lines().findFirst().orElse("");
    String settings = configuration.replaceFirst(".*", Matcher.quoteReplacement(board));
    return withConfiguration(settings).withEngine(other.engine);
  }

  /**
   * Compares this backup with a primary and describes each difference in one line. The primary
   * chooses the term and the wall clock, so those are not compared.
   */
  public List<String> differencesFrom(MachineIdentity primary) {
    List<String> differences = new ArrayList<>();
    boolean severalFiles = imageDigest.contains("=") || primary.imageDigest.contains("=");
    compare(primary.imageFiles(severalFiles), imageFiles(severalFiles), differences);
    compare(parse(primary.configuration.lines()), parse(configuration.lines()), differences);
    if (engineName().equals(primary.engineName())) {
      compare(Map.of("engine", primary.engine), Map.of("engine", engine), differences);
    }
    return differences;
  }

  private String engineName() {
    return engine.split(" ", 2)[0];
  }

  /** A single-file image counts as the kernel when the other replica has several files. */
  private Map<String, String> imageFiles(boolean severalFiles) {
    return imageDigest.contains("=")
        ? parse(Stream.of(imageDigest.split(",")))
        : Map.of(severalFiles ? "kernel" : "guest image", imageDigest);
  }

  private static Map<String, String> parse(Stream<String> assignments) {
    Map<String, String> values = new LinkedHashMap<>();
    assignments.forEach(assignment -> {
      String[] pair = assignment.split("=", 2);
      values.put(pair[0], pair.length == 2 ? pair[1] : "");
    });
    return values;
  }

  private static void compare(
      Map<String, String> primary, Map<String, String> backup, List<String> differences) {
    Set<String> names = new LinkedHashSet<>(primary.keySet());
    names.addAll(backup.keySet());
    for (String name : names) {
      String theirs = primary.getOrDefault(name, "none");
      String ours = backup.getOrDefault(name, "none");
      if (!theirs.equals(ours)) {
        differences.add(
            name + ": primary has " + describe(theirs) + ", backup has " + describe(ours));
      }
    }
  }

  private static String describe(String value) {
    return value.matches("[0-9a-f]{64}") ? "sha256 " + value : "'" + value + "'";
  }
}
