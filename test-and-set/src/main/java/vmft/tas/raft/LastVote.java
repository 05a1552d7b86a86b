package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DSYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import vmft.core.DurableFile;

/**
 * The term and the vote of a replica that has been closed. If the disk is full during an election,
 * Ratis replaces its file of both with an empty one, and then refuses to start. This copy is
 * overwritten in place, so it needs no room. It is blank while the replica runs, and so never out
 * of date.
 */
final class LastVote {
  /** One sector, which a disk writes completely or not at all. */
  private static final int BYTES = 512;

  private final Path file;

  LastVote(Path file) {
    this.file = file;
  }

  /** Ratis's files of term and vote that are empty. */
  static List<Path> lostIn(Path raft) throws IOException {
    try (Stream<Path> files =
        Files.find(raft, 3, (it, is) -> it.endsWith("raft-meta") && is.size() == 0)) {
      return files.toList();
    }
  }

  /** Call this before Ratis opens its folder. */
  void restoreIn(Path raft) throws IOException {
    String saved = Files.exists(file) ? new String(Files.readAllBytes(file), UTF_8) : "";
    for (Path lost : lostIn(raft)) {
      if (saved.startsWith(heading(lost.getParent().getParent()))) {
        DurableFile.replace(lost, saved.getBytes(UTF_8));
      }
    }
    write("");
  }

  /**
   * Call this after Ratis has closed its folder.
   *
   * @param group the folder of the Raft group
   * @param last what Ratis has last written without an error
   */
  void save(Path group, RaftStorageMetadata last) throws IOException {
    write(heading(group) + "term=" + last.getTerm() + "\nvotedFor=" + last.getVotedFor());
  }

  private static String heading(Path group) {
    return "#" + group.getFileName() + "\n";
  }

  private void write(String text) throws IOException {
    byte[] bytes = text.getBytes(UTF_8);
    byte[] sector = Arrays.copyOf(bytes, BYTES);
    Arrays.fill(sector, Math.min(bytes.length, BYTES), BYTES, (byte) '\n');
    Files.write(file, sector, CREATE, WRITE, DSYNC);
  }
}
