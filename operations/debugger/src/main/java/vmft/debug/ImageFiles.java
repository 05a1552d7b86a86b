package vmft.debug;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads files from the disk with the images of a guest's services, through {@code unsquashfs}. The
 * disk has a folder for each layer and each copy. Nothing of it is unpacked on this host.
 */
final class ImageFiles {
  /** A line of the listing: kind, folder, path, and the target of a link. */
  private static final Pattern ENTRY =
      Pattern.compile("([-l])\\S+ .*? squashfs-root(/[^/]+)(/.*?)(?: -> (.*))?");

  private static final int MAX_LINKS = 40;
  private static final int MAX_BYTES = 1 << 30;

  private final Path disk;

  /** The folders that have a file, by its path; the highest layer first. */
  private final Map<String, Deque<String>> files = new LinkedHashMap<>();

  private final Map<String, String> links = new HashMap<>();

  ImageFiles(Path disk) {
    this.disk = disk.toAbsolutePath();
  }

  private byte[] unsquash(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of("unsquashfs", "-no-wildcards"));
    command.addAll(List.of(arguments));
    Process tool =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    try (InputStream output = tool.getInputStream()) {
      return output.readNBytes(MAX_BYTES);
    } finally {
      tool.destroy();
    }
  }

  private void list() throws IOException {
    for (String line :
        new String(unsquash("-lls", disk.toString()), StandardCharsets.UTF_8).lines().toList()) {
      Matcher entry = ENTRY.matcher(line);
      if (entry.matches() && entry.group(1).equals("-")) {
        files.computeIfAbsent(entry.group(3), it -> new ArrayDeque<>()).push(entry.group(2));
      } else if (entry.matches() && entry.group(4) != null) {
        links.put(entry.group(3), entry.group(4));
      }
    }
  }

  private String resolve(String path) {
    Deque<String> left = new ArrayDeque<>(List.of(path.split("/", -1)));
    String done = "";
    for (int followed = 0; !left.isEmpty() && followed < MAX_LINKS; ) {
      String name = left.pop();
      String target = links.get(done + "/" + name);
      if (target != null) {
        followed++;
        done = target.startsWith("/") ? "" : done;
        List<String> names = Arrays.asList(target.split("/", -1));
        Collections.reverse(names);
        names.forEach(left::push);
      } else if (name.equals("..")) {
        done = done.replaceFirst("/[^/]*$", "");
      } else if (!name.matches("\\.?")) {
        done += "/" + name;
      }
    }
    return done;
  }

  /**
   * @param start how the file begins; empty if that is unknown
   */
  Optional<byte[]> read(String path, byte[] start) throws IOException {
    if (files.isEmpty()) {
      list();
    }
    String real = resolve(path);
    // A copy is named 'content', wherever the service has it.
    Stream<String> copies =
        files.keySet().stream()
            .filter(it -> start.length > 0 && (it + "/").startsWith("/content/"))
            .filter(it -> real.endsWith(it.substring("/content".length())));
    for (String name : Stream.concat(Stream.of(real), copies).filter(files::containsKey).toList()) {
      for (String folder : files.get(name)) {
        byte[] content = unsquash("-cat", disk.toString(), folder + name);
        if (Arrays.equals(Arrays.copyOf(content, start.length), start)) {
          return Optional.of(content);
        }
      }
    }
    return Optional.empty();
  }
}
