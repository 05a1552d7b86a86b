package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Term;
import vmft.tas.TestAndSet.Verdict;
import vmft.tls.TlsSettings;

/** A replica that lost its power while it wrote to its log. */
@Tag("slow")
class TornEntryTest {
  private static final int BLOCK = 512;

  /** Makes its entry longer than a block. */
  private static final String LAST = "m".repeat(255);

  private static final ArbiterGroup GROUP = LocalGroups.next();

  /** What t1 had in its log after two claims, while it ran. */
  private static byte[] written;

  private static String logFile;

  @TempDir private Path folder;
  private Path log;

  @BeforeAll
  static void writeLog(@TempDir Path running) throws Exception {
    List<ArbiterServer> servers = new ArrayList<>();
    try (RaftTestAndSet client = new RaftTestAndSet(GROUP, TlsSettings.LOCAL_ONLY)) {
      for (ArbiterGroup.Member member : GROUP.members()) {
        servers.add(
            ArbiterServer.start(
                GROUP, TlsSettings.LOCAL_ONLY, member.id(), running.resolve(member.id())));
      }
      for (String machine : List.of("first", LAST)) {
        assertThat(Claims.claim(client, new Term(machine, 1), "c".repeat(255)))
            .isEqualTo(Verdict.WON);
      }
      Path file;
      do {
        file = openLog(running.resolve("t1")); // may be a moment behind the majority
        written = Files.readAllBytes(file);
      } while (lastEntry() < 0 || written[lastEntry() + 2 * BLOCK] != 0);
      logFile = running.resolve("t1").relativize(file).toString();
    } finally {
      servers.forEach(ArbiterServer::close);
    }
  }

  @AfterAll
  static void forget() {
    written = null;
  }

  private static Path openLog(Path replica) throws IOException {
    try (Stream<Path> files = Files.walk(replica)) {
      return files.filter(it -> it.toString().contains("log_inprogress")).findAny().orElseThrow();
    }
  }

  /** Offset of the machine's name in the last claim. */
  private static int lastEntry() {
    return new String(written, ISO_8859_1).indexOf(LAST);
  }

  @BeforeEach
  void copyLog() throws IOException {
    ArbiterServer.start(GROUP, TlsSettings.LOCAL_ONLY, "t1", folder).close();
    log =
        Files.createDirectories(folder.resolve(logFile).getParent())
            .resolve(Path.of(logFile).getFileName());
  }

  @Test
  void replicaStartsWithoutTheTornEntry() throws IOException {
    int lost = (lastEntry() / BLOCK + 1) * BLOCK;
    byte[] torn = written.clone();
    Arrays.fill(torn, lost, torn.length, (byte) 0);
    Files.write(log, torn);
    ArbiterServer.start(GROUP, TlsSettings.LOCAL_ONLY, "t1", folder).close();
    assertThat(Files.readString(openLog(folder), ISO_8859_1))
        .contains("first")
        .doesNotContain("mmm");
  }

  @Test
  void entryWithAnotherFaultIsKept() throws IOException {
    byte[] damaged = written.clone();
    damaged[lastEntry()]++;
    Files.write(log, damaged);
    assertThatThrownBy(() -> ArbiterServer.start(GROUP, TlsSettings.LOCAL_ONLY, "t1", folder))
        .hasMessageContaining("all other replicas are ready, rename it and start again");
    assertThat(log).hasBinaryContent(damaged);
  }
}
