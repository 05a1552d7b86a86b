package vmft.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.tls.TlsSettings.LOCAL_ONLY;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.host.records.Progress;
import vmft.nbd.Holder;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.netty.NbdClient;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.RemoteStore;
import vmft.replica.runtime.DiskLink;
import vmft.replica.runtime.World;
import vmft.tls.CertificateAuthority;
import vmft.tls.TlsSettings;

@Timeout(60)
class VolumeTest {
  private static final HostAndPort ANY_PORT = HostAndPort.parse("127.0.0.1:0");
  private static final int MIB = 1 << 20;
  private static final int BYTES = 64 * MIB;
  private static final DiskRequest FIRST = new DiskRequest(-1, Operation.FLUSH, 0, 0);

  @TempDir private Path folder;
  private Path image;

  @BeforeEach
  void createImage() throws IOException {
    image = folder.resolve("live.img");
    try (FileStore store = FileStore.create(image, BYTES)) {
      store.write(3 * MIB, ByteBuffer.wrap(filled(1)));
    }
  }

  private static byte[] filled(int value) {
    byte[] bytes = new byte[MIB];
    Arrays.fill(bytes, (byte) value);
    return bytes;
  }

  private static DiskLink linkOf(Volume volume) {
    return volume.addTo(World.withoutNetwork(bytes -> {})).disk().orElseThrow();
  }

  /** Returns whether the request succeeded, or why the disk is lost. */
  private static Object ask(Volume volume, DiskRequest request) throws InterruptedException {
    BlockingQueue<Object> heard = new LinkedBlockingQueue<>();
    DiskLink link = linkOf(volume);
    link.listen(
        new DiskLink.Listener() {
          @Override
          public void onAnswer(DiskAnswer answer) {
            heard.add(answer.ok());
          }

          @Override
          public void onOpened() {}

          @Override
          public void onLost(String reason) {
            heard.add(reason);
          }
        });
    link.submit(request);
    return heard.take();
  }

  private static DiskRequest write(int value) {
    return new DiskRequest(value, Operation.WRITE, 3 * MIB, MIB, filled(value));
  }

  @Test
  void frozenViewKeepsWhatTheGuestOverwrites() throws Exception {
    try (Volume volume = Volume.open(image, ANY_PORT, LOCAL_ONLY);
        BlockStore view = RemoteStore.openFrozen(volume.uri(), ClientSettings.defaults())) {
      assertThat(ask(volume, write(2))).isEqualTo(true);
      ByteBuffer read = ByteBuffer.allocate(MIB);
      view.read(3 * MIB, read);
      assertThat(read.array()).isEqualTo(filled(1));
    }
    assertThat(Files.readAllBytes(image)[3 * MIB]).isEqualTo((byte) 2);
  }

  @Test
  void noClientMayWrite() throws Exception {
    Holder machine = new Holder(new Term("other", 1), true);
    try (Volume volume = Volume.open(image, ANY_PORT, LOCAL_ONLY)) {
      for (Optional<Holder> holder : List.of(Optional.<Holder>empty(), Optional.of(machine))) {
        try (NbdClient client =
            NbdClient.open(volume.uri(), holder, ClientSettings.defaults(), state -> {})) {
          assertThat(client.info().readOnly()).isTrue();
        }
      }
    }
  }

  @Test
  void joinOverTlsResizesAnOldImageKeepsHolesAndServesItOnceCurrent() throws Exception {
    TlsSettings tls =
        TlsSettings.everywhere(
            CertificateAuthority.in(folder.resolve("ca")).certify(List.of("127.0.0.1")));
    ClientSettings client = ClientSettings.defaults().withTls(tls);
    Path old = Files.write(folder.resolve("old.img"), filled(7));
    try (Volume live = Volume.open(image, ANY_PORT, tls);
        Volume backup = Volume.join(old, live.uri(), live.kind(), ANY_PORT, tls)) {
      assertThat(live.uri().tls()).isTrue();
      assertThat(old).hasBinaryContent(filled(7));
      assertThat(ask(backup, FIRST)).isEqualTo(true);
      ClientSettings impatient = client.withOpenTimeout(Duration.ofMillis(500));
      assertThatThrownBy(() -> RemoteStore.openFrozen(backup.uri(), impatient))
          .isInstanceOf(IOException.class);
      linkOf(backup).onCurrent(42);
      RemoteStore.openComplete(backup.uri(), client).close();
    }
    assertThat(Files.mismatch(image, old)).isEqualTo(-1);
    try (FileStore original = FileStore.open(image, true);
        FileStore copy = FileStore.open(old, true)) {
      assertThat(copy.extents(0, BYTES)).isEqualTo(original.extents(0, BYTES));
    }
  }

  @Test
  void newCopyHasComeAsFarAsTheGuestBeforeItsNextFlush() throws Exception {
    Path file = folder.resolve("progress");
    try (Volume live = Volume.open(image, ANY_PORT, LOCAL_ONLY);
        Volume backup =
            Volume.join(folder.resolve("new.img"), live.uri(), live.kind(), ANY_PORT, LOCAL_ONLY)
                .keep(new ProgressFile(file, 0))) {
      assertThat(ask(backup, FIRST)).isEqualTo(true);
      linkOf(backup).onCurrent(500);
      backup.onCurrentIn(3);
    }
    assertThat(ProgressFile.read(file)).isEqualTo(new Progress(3, 500));
  }

  @Test
  void oldCopyIsGivenUpOnlyWhenTheJoinBegins() throws Exception {
    Path old = Files.createDirectory(folder.resolve("old"));
    Files.write(old.resolve("disk.img"), filled(7));
    Path next = folder.resolve("next/disk.img");
    Clearance recycle = () -> Files.move(old, next.getParent());
    try (Volume live = Volume.open(image, ANY_PORT, LOCAL_ONLY)) {
      Volume.join(next, live.uri(), live.kind(), ANY_PORT, LOCAL_ONLY).after(recycle).close();
      assertThat(old.resolve("disk.img")).hasBinaryContent(filled(7));

      try (Volume backup =
          Volume.join(next, live.uri(), live.kind(), ANY_PORT, LOCAL_ONLY).after(recycle)) {
        assertThat(ask(backup, FIRST)).isEqualTo(true);
      }
    }
    assertThat(Files.mismatch(image, next)).isEqualTo(-1);
  }

  @Test
  void joinDoesNotResizeAnImageThatIsInUse() throws Exception {
    Path busy = Files.write(folder.resolve("busy.img"), filled(7));
    try (Volume live = Volume.open(image, ANY_PORT, LOCAL_ONLY);
        Volume other = Volume.open(busy, ANY_PORT, LOCAL_ONLY);
        Volume backup = Volume.join(busy, live.uri(), live.kind(), ANY_PORT, LOCAL_ONLY)) {
      assertThat(ask(backup, FIRST)).asString().contains("already in use");
      assertThat(Files.size(busy)).isEqualTo(other.kind().bytes());
    }
  }

  @Test
  void faultLastsUntilTheOperationSucceeds() throws Exception {
    DiskRequest read = new DiskRequest(0, Operation.READ, 3 * MIB, 512);
    try (Volume volume = Volume.open(image, ANY_PORT, LOCAL_ONLY)) {
      assertThat(volume.fault()).isEmpty();
      Files.write(image, new byte[0]);
      assertThat(ask(volume, read)).isEqualTo(false);
      assertThat(ask(volume, write(2))).isEqualTo(true);
      assertThat(volume.fault().orElseThrow()).contains("truncated");
      assertThat(ask(volume, read)).isEqualTo(true);
      assertThat(volume.fault()).isEmpty();
    }
  }

  @Test
  void imageWithAPartialSectorIsRefusedAndUnlocked() throws Exception {
    Path odd = Files.write(folder.resolve("odd.img"), new byte[1000]);
    assertThatThrownBy(() -> Volume.open(odd, ANY_PORT, LOCAL_ONLY))
        .isInstanceOf(VmftException.class)
        .hasMessageContaining("multiple of 512 bytes, found 1000");
    FileStore.open(odd, false).close();
  }
}
