package vmft.service.guest;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/**
 * A {@link Release} as the files that a guest gets; see {@code guest-images/runtime/releases}.
 *
 * @param files their texts by their paths. They have the secrets
 * @param digest changes with anything that the guest would notice
 * @param parts the keys of its layers and copies
 */
public record Version(
    Release release, Map<String, String> files, String digest, List<String> parts) {
  /** Another one than that of a running container means that the service gets a new one. */
  public String digestOf(String service) {
    return files.get(service + "/plan").replaceFirst("(?s).*\0digest=(\\w+)\0", "$1");
  }

  /** Returns this version for a rollback, which takes back no file that a service has written. */
  public Version returning() {
    Map<String, String> marked = new TreeMap<>(files);
    marked.put(".returns", "");
    return new Version(release, marked, digest, parts);
  }

  /** The file .machine comes last, so that the guest notices an archive that is cut short. */
  public byte[] tar() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes, UTF_8.name())) {
      tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_GNU);
      for (String path :
          files.keySet().stream().sorted(Comparator.comparing(".machine"::equals)).toList()) {
        byte[] content = files.get(path).getBytes(UTF_8);
        TarArchiveEntry entry = new TarArchiveEntry(path);
        entry.setSize(content.length);
        entry.setModTime(0);
        tar.putArchiveEntry(entry);
        tar.write(content);
        tar.closeArchiveEntry();
      }
    }
    return bytes.toByteArray();
  }

  @Override
  public String toString() {
    return "Version[%s]".formatted(digest);
  }
}
