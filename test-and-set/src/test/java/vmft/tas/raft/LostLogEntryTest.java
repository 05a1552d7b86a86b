package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Term;
import vmft.tas.TestAndSet.Verdict;
import vmft.testing.LoopDisk;
import vmft.tls.TlsSettings;

@Tag("slow")
class LostLogEntryTest {
  private static final String WINNER = "the-winner-of-the-first-term";

  private final ArbiterGroup group = LocalGroups.next();
  @TempDir private Path folder;

  @Test
  void entryThatOnlyThePageCacheHasReachesTheDiskBeforeTheReplicaVotes() throws Exception {
    Optional<LoopDisk> mounted = LoopDisk.mountIn(folder);
    assumeTrue(mounted.isPresent(), "needs root and loop devices");
    try (LoopDisk disk = mounted.get()) {
      Path first = disk.folder().resolve("t1");
      // Without the third replica, the claim needs the first one.
      try (ArbiterServer one = start("t1", first);
          ArbiterServer two = start("t2", folder.resolve("t2"));
          RaftTestAndSet client = new RaftTestAndSet(group, TlsSettings.LOCAL_ONLY)) {
        assertThat(Claims.claim(client, new Term("m", 1), WINNER)).isEqualTo(Verdict.WON);
      }
      assertThat(logIn(first)).contains(WINNER);
      disk.lose(WINNER.getBytes(ISO_8859_1));
      assertThat(logIn(first)).doesNotContain(WINNER);

      start("t1", first).close();

      assertThat(logIn(first)).contains(WINNER);
    }
  }

  private ArbiterServer start(String id, Path directory) throws IOException {
    return ArbiterServer.start(group, TlsSettings.LOCAL_ONLY, id, directory);
  }

  private static String logIn(Path replica) throws IOException {
    StringBuilder log = new StringBuilder();
    try (Stream<Path> files = Files.walk(replica)) {
      for (Path file : files.filter(it -> it.toString().contains("/log_")).toList()) {
        log.append(new String(LoopDisk.readFromDisk(file), ISO_8859_1));
      }
    }
    return log.toString();
  }
}
