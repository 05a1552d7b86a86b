package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.tls.TlsSettings;

class ArbiterServerTest {
  @TempDir Path directory;
  private final ArbiterGroup group = LocalGroups.next();

  @Test
  void reportsPortInUse() throws Exception {
    int port = group.members().get(0).port();
    try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      assertRefused(group, "t1", directory, "replica t1 cannot listen on 127.0.0.1:" + port);
      assertThat(taken.isBound()).isTrue();
    }
  }

  @Test
  void reportsAddressOfAnotherHost() {
    ArbiterGroup elsewhere =
        ArbiterGroup.parse("t1=192.0.2.1:7001,t2=192.0.2.1:7002,t3=192.0.2.1:7003");

    assertRefused(elsewhere, "t1", directory, "cannot listen on 192.0.2.1:7001");
  }

  @Test
  void reportsUnknownId() {
    assertRefused(
        group, "t9", directory, "the group has no replica \"t9\"; choose one of t1, t2, t3");
  }

  @Test
  void reportsDirectoryThatCannotBeCreated() throws Exception {
    Path file = Files.createFile(directory.resolve("file"));

    assertRefused(group, "t1", file.resolve("storage"), "cannot write to " + file);
  }

  @Test
  void refusesDirectoryWithOtherFiles() throws Exception {
    Path precious = Files.createFile(directory.resolve("thesis.txt"));

    assertRefused(group, "t1", directory, directory + " contains other files");
    assertThat(directory).isDirectoryContaining(precious::equals);
    assertThat(directory).isDirectoryNotContaining("glob:**/lock");
  }

  @Test
  void refusesDirectoryOfAnotherReplica() throws Exception {
    ArbiterServer.start(group, TlsSettings.LOCAL_ONLY, "t1", directory).close();

    assertRefused(
        group, "t2", directory, "belongs to replica t1, group " + group + ", not to replica t");
  }

  @Test
  void refusesDirectoryOfAnotherGroup() throws Exception {
    ArbiterServer.start(group, TlsSettings.LOCAL_ONLY, "t1", directory).close();

    assertRefused(
        LocalGroups.next(),
        "t1",
        directory,
        "belongs to replica t1, group " + group + ", not to replica t");
  }

  @Test
  void refusesDirectoryInUse() throws Exception {
    ArbiterGroup sameDirectory = LocalGroups.next();
    try (ArbiterServer running =
        ArbiterServer.start(group, TlsSettings.LOCAL_ONLY, "t1", directory)) {
      assertRefused(sameDirectory, "t1", directory, "in use by another replica process");
      assertThat(running.port()).isEqualTo(group.members().get(0).port());
    }
  }

  @Test
  void singleReplicaIsNotReady() throws Exception {
    try (ArbiterServer alone =
        ArbiterServer.start(group, TlsSettings.LOCAL_ONLY, "t1", directory)) {
      assertThat(alone.awaitReady(Duration.ofMillis(700))).isFalse();
      assertThat(alone.stopped().toCompletableFuture()).isNotDone();
    }
  }

  @Test
  void closedReplicaReleasesPortAndDirectory() throws Exception {
    ArbiterServer first = ArbiterServer.start(group, TlsSettings.LOCAL_ONLY, "t1", directory);
    first.close();

    assertThat(first.stopped().toCompletableFuture()).isCompletedWithValue("closed");
    ArbiterServer.start(group, TlsSettings.LOCAL_ONLY, "t1", directory).close();
  }

  private static void assertRefused(
      ArbiterGroup group, String id, Path directory, String complaint) {
    assertThatExceptionOfType(ArbiterServer.StartException.class)
        .isThrownBy(() -> ArbiterServer.start(group, TlsSettings.INSECURE, id, directory).close())
        .withMessageContaining(complaint)
        .matches(thrown -> thrown.getMessage().lines().count() == 1);
  }
}
