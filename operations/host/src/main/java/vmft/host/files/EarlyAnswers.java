package vmft.host.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import vmft.core.Sha256;
import vmft.host.volume.Reserve;
import vmft.host.volume.VolumeQuestion;

/**
 * Another host's answers about its volume, fetched before an older copy is overwritten with them.
 * If that host dies meanwhile, this one still has a whole copy: the older one, or the new one.
 */
final class EarlyAnswers implements VolumeQuestion.Asker {
  /** Far more than a backup misses before a stop. A copy that lacks more was old before. */
  private static final long MAX_BYTES = 1L << 30;

  private final Path folder;
  private final VolumeQuestion.Asker host;
  private final Set<Path> stored = new HashSet<>();
  private long bytes;
  private boolean collects = true;
  private boolean wereEnough = true;

  /**
   * @param folder only this user can read it; the caller deletes it
   */
  EarlyAnswers(Path folder, VolumeQuestion.Asker host) {
    this.folder = folder;
    this.host = host;
  }

  @Override
  public byte[] ask(VolumeQuestion question) throws IOException {
    byte[] digest = Sha256.create().digest(question.toRequest().argument().getBytes(UTF_8));
    Path file = folder.resolve("answer-" + HexFormat.of().formatHex(digest));
    if (collects) {
      return store(file, host.ask(question));
    }
    if (!stored.remove(file)) {
      wereEnough = false;
      return host.ask(question);
    }
    byte[] answer = Files.readAllBytes(file);
    Files.delete(file);
    return answer;
  }

  private byte[] store(Path file, byte[] answer) throws IOException {
    bytes += answer.length;
    if (bytes > MAX_BYTES) {
      throw new IOException("the copies differ too much");
    }
    // Half of the room stays for the blocks' places in the image.
    Reserve.require(folder, bytes + answer.length);
    stored.add(Files.write(file, answer));
    return answer;
  }

  /** Ends the collection. Each stored answer is then given once, and the host gets the rest. */
  void stopCollecting() {
    collects = false;
  }

  /** Whether no question has gone to the host since {@link #stopCollecting}. */
  boolean wereEnough() {
    return wereEnough;
  }
}
