package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StorageDirectoryTest {
  @Test
  void onlyTheDirectoryOfAnotherReplicaIsSetAside(@TempDir Path parent) throws IOException {
    ArbiterGroup group = LocalGroups.next();
    Path directory = parent.resolve("arbiter");
    assertThat(StorageDirectory.setAsideIfForeign(directory, "t1", group)).isEmpty();
    StorageDirectory.open(directory, group.member("t1").orElseThrow(), group).close();
    assertThat(StorageDirectory.setAsideIfForeign(directory, "t1", group)).isEmpty();

    Path aside = StorageDirectory.setAsideIfForeign(directory, "t2", group).orElseThrow();

    assertThat(aside.resolve("replica.txt")).content().contains("replica t1");
    StorageDirectory.open(directory, group.member("t2").orElseThrow(), group).close();
  }

  @Test
  void directoryOfARunningReplicaStays(@TempDir Path parent) throws IOException {
    ArbiterGroup group = LocalGroups.next();
    Path directory = parent.resolve("arbiter");
    try (StorageDirectory running =
        StorageDirectory.open(directory, group.member("t1").orElseThrow(), group)) {
      assertThatThrownBy(() -> StorageDirectory.setAsideIfForeign(directory, "t2", group))
          .hasMessageContaining("is in use by another host");
      assertThat(running.raft()).isDirectory();
    }
  }
}
