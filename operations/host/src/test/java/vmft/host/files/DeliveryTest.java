package vmft.host.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.tls.TlsSettings;

class DeliveryTest {
  private Path folder;

  @BeforeEach
  void createFolder(@TempDir Path life) throws IOException {
    folder = Files.createDirectory(life.resolve("guest"));
  }

  @Test
  void replicaDeletesUnusedGuestsOnlyUntilAnUpBeginsToDeliver() throws IOException {
    Delivery.Receiver receiver = replicaOf("present");
    Path old = Files.writeString(folder.resolve("a".repeat(64)), "old guest");
    receiver.keepOnly(Set.of());
    assertThat(old).doesNotExist();

    // Any order counts, and this one needs no sender.
    assertThatThrownBy(() -> receiver.to("{}")).hasMessageContaining("expected the digest");
    Path next = Files.writeString(folder.resolve("b".repeat(64)), "next guest");
    receiver.keepOnly(Set.of());
    assertThat(next).exists();

    replicaOf("present").keepOnly(Set.of());
    assertThat(next).as("after a restart of the replica").exists();

    replicaOf("next").keepOnly(Set.of());
    assertThat(folder).isEmptyDirectory();
  }

  private Delivery.Receiver replicaOf(String guest) {
    return new Delivery.Receiver(folder, guest, TlsSettings.LOCAL_ONLY, ForkJoinPool.commonPool());
  }
}
