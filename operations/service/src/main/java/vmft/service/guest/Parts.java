package vmft.service.guest;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import vmft.core.Sha256;
import vmft.core.VmftException;
import vmft.service.Progress;
import vmft.service.image.CopiedFiles;
import vmft.service.image.Part;

/**
 * The layers and copied files of an application, by keys that follow from their content. So a guest
 * can say which ones it has already.
 */
final class Parts {
  /** The digits of a key. It is short, because 127 of them must fit into the options of a mount. */
  private static final String DIGITS =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

  private static final int KEY_LENGTH = 20;

  /** What a release needs to know about a path of the host. */
  enum Question {
    EXISTS,
    IS_FILE,
    IS_LINK,
    KEY,
    KEY_WITH_OWNERS
  }

  /** The parts in use, by key. Each is found only when it is needed. */
  private final Map<String, Supplier<Part>> used = new LinkedHashMap<>();

  private final Map<String, Part> read = new HashMap<>();

  /** The answers so far, by path. */
  private final Map<String, Map<Question, String>> answers = new TreeMap<>();

  private final Map<String, Map<Question, String>> kept;
  private final Predicate<Path> mayRead;
  private final Progress progress;

  /**
   * @param kept the {@link #answers} of an earlier release, for the other paths
   * @param mayRead the paths that the operator has named. A guest must not name one
   */
  Parts(Map<String, Map<Question, String>> kept, Predicate<Path> mayRead, Progress progress) {
    this.kept = kept;
    this.mayRead = mayRead;
    this.progress = progress;
  }

  static String keyOf(Part part) {
    byte[] hash = Sha256.create().digest(part.digest().getBytes(UTF_8));
    StringBuilder key = new StringBuilder();
    for (int i = 0; i < KEY_LENGTH; i++) {
      key.append(DIGITS.charAt(Byte.toUnsignedInt(hash[i]) % DIGITS.length()));
    }
    return key.toString();
  }

  /** Where a guest has a part. */
  static String folderOf(String key) {
    return "/parts/" + key;
  }

  /** Returns the key of a part, and counts it as used. */
  String add(Part part) {
    used.put(keyOf(part), () -> part);
    return keyOf(part);
  }

  /** Returns the key of a file or folder of this host, and counts it as used. */
  String add(Path path, boolean keepsOwners) {
    String key = keyOf(path, keepsOwners);
    used.put(key, () -> read.computeIfAbsent(key, _ -> findKept(key, path, keepsOwners)));
    return key;
  }

  /** The key alone. */
  String keyOf(Path path, boolean keepsOwners) {
    return ask(
        keepsOwners ? Question.KEY_WITH_OWNERS : Question.KEY,
        path,
        () -> {
          Part files = new CopiedFiles(path, keepsOwners, progress);
          String key = keyOf(files);
          read.put(key, files);
          return key;
        });
  }

  boolean exists(Path path) {
    return holds(Question.EXISTS, path, Files::exists);
  }

  boolean isFile(Path path) {
    return holds(Question.IS_FILE, path, Files::isRegularFile);
  }

  boolean isLink(Path path) {
    return holds(Question.IS_LINK, path, Files::isSymbolicLink);
  }

  private boolean holds(Question question, Path path, Predicate<Path> test) {
    return Boolean.parseBoolean(ask(question, path, () -> Boolean.toString(test.test(path))));
  }

  private String ask(Question question, Path path, Supplier<String> host) {
    return answers
        .computeIfAbsent(path.toString(), _ -> new EnumMap<>(Question.class))
        .computeIfAbsent(
            question,
            _ ->
                mayRead.test(path)
                    ? host.get()
                    : Optional.ofNullable(
                            kept.getOrDefault(path.toString(), Map.of()).get(question))
                        .filter(it -> it.matches("\\w{1,64}"))
                        .orElseThrow(Parts::lacksFiles));
  }

  Map<String, Map<Question, String>> answers() {
    return answers;
  }

  Iterable<String> keys() {
    return used.keySet();
  }

  /**
   * @throws VmftException for a kept copy, unless this host has the same files at its source
   */
  Part get(String key) {
    return used.get(key).get();
  }

  private Part findKept(String key, Path source, boolean keepsOwners) {
    return Optional.of(source)
        .filter(Files::exists)
        .<Part>map(it -> new CopiedFiles(it, keepsOwners, progress))
        .filter(it -> keyOf(it).equals(key))
        .orElseThrow(Parts::lacksFiles);
  }

  private static VmftException lacksFiles() {
    return VmftException.badInput(
        "this change needs the files that the services mount, and this host lacks them; repeat --copy or --file");
  }
}
