package vmft.service.guest;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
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

  private record Source(Path path, boolean keepsOwners) {}

  /** The parts in use, by key. The value is empty for a part that only the guest has. */
  private final Map<String, Optional<Part>> used = new LinkedHashMap<>();

  private final Map<Source, Map.Entry<String, Optional<Part>>> copies = new HashMap<>();
  private final Progress progress;

  /**
   * @param keptCopies the keys of the copies that stay as the guest has them, by their sources
   */
  Parts(Map<Path, String> keptCopies, Progress progress) {
    this.progress = progress;
    keptCopies.forEach(
        (path, key) -> copies.put(new Source(path, false), Map.entry(key, Optional.empty())));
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
    used.put(keyOf(part), Optional.of(part));
    return keyOf(part);
  }

  /** Returns the key of a file or folder of this host, and counts it as used. */
  String add(Path path, boolean keepsOwners) {
    Map.Entry<String, Optional<Part>> copy = copyOf(path, keepsOwners);
    used.put(copy.getKey(), copy.getValue());
    return copy.getKey();
  }

  /** The key alone. */
  String keyOf(Path path, boolean keepsOwners) {
    return copyOf(path, keepsOwners).getKey();
  }

  private Map.Entry<String, Optional<Part>> copyOf(Path path, boolean keepsOwners) {
    return copies.computeIfAbsent(
        new Source(path, keepsOwners),
        it -> {
          Part files = new CopiedFiles(path, keepsOwners, progress);
          return Map.entry(keyOf(files), Optional.of(files));
        });
  }

  Iterable<String> keys() {
    return used.keySet();
  }

  /**
   * @throws VmftException for a kept copy, unless this host has the same files at its source
   */
  Part get(String key) {
    return used.get(key).orElseGet(() -> findKept(key));
  }

  private Part findKept(String key) {
    Path source =
        copies.entrySet().stream()
            .filter(it -> it.getValue().getKey().equals(key))
            .findFirst()
            .orElseThrow()
            .getKey()
            .path;
    return Optional.of(source)
        .filter(Files::exists)
        .<Part>map(it -> new CopiedFiles(it, false, progress))
        .filter(it -> keyOf(it).equals(key))
        .orElseThrow(() ->
            VmftException.badInput(
                "this change needs the files of --copy, and this host lacks them; repeat all options of the service"));
  }
}
