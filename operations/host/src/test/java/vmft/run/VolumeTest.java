package vmft.run;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.tls.TlsSettings.LOCAL_ONLY;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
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
import vmft.host.volume.ProgressFile;
import vmft.host.volume.VolumeFiles;
import vmft.host.volume.VolumeQuestion;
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
import vmft.volume.CheckedImage;
import vmft.volume.OtherCopies;

@Timeout(60)
@Tag("slow")
class VolumeTest {
  private static final HostAndPort ANY_PORT = HostAndPort.parse("127.0.0.1:0");
  private static final int MIB = 1 << 20;
  private static final int BYTES = 64 * MIB;
  private static final DiskRequest FIRST = new DiskRequest(-1, Operation.FLUSH, 0, 0);

  @TempDir private Path folder;
  private final BlockingQueue<String> findings = new LinkedBlockingQueue<>();
  private Path image;

  @BeforeEach
  void createImage() throws IOException {
    image = imageIn("live");
    try (FileStore store = FileStore.create(image, BYTES)) {
      store.write(3 * MIB, ByteBuffer.wrap(filled(1)));
    }
  }

  private Path imageIn(String name) throws IOException {
    return Files.createDirectories(folder.resolve(name)).resolve("disk.img");
  }

  private VolumeFiles files(Path file) {
    return new VolumeFiles(
        file, OtherCopies.NONE, (kind, what, count) -> findings.add(kind + " " + what));
  }

  private Volume open(Path file, TlsSettings tls) {
    return Volume.open(files(file), 1, ANY_PORT, tls);
  }

  private Volume join(Path file, Volume live, TlsSettings tls) {
    return Volume.join(files(file), live::answer, live.kind(), ANY_PORT, tls);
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
    try (Volume volume = open(image, LOCAL_ONLY);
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
    try (Volume volume = open(image, LOCAL_ONLY)) {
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
    Path old = Files.write(imageIn("old"), filled(7));
    try (Volume live = open(image, tls);
        Volume backup = join(old, live, tls)) {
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
    Path file = folder.resolve("new/progress");
    try (Volume live = open(image, LOCAL_ONLY);
        Volume backup = join(imageIn("new"), live, LOCAL_ONLY)) {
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
    try (Volume live = open(image, LOCAL_ONLY)) {
      join(next, live, LOCAL_ONLY).after(recycle).close();
      assertThat(old.resolve("disk.img")).hasBinaryContent(filled(7));

      try (Volume backup = join(next, live, LOCAL_ONLY).after(recycle)) {
        assertThat(ask(backup, FIRST)).isEqualTo(true);
      }
    }
    assertThat(Files.mismatch(image, next)).isEqualTo(-1);
  }

  @Test
  void joinDoesNotResizeAnImageThatIsInUse() throws Exception {
    Path busy = Files.write(imageIn("busy"), filled(7));
    try (Volume live = open(image, LOCAL_ONLY);
        Volume other = open(busy, LOCAL_ONLY);
        Volume backup = join(busy, live, LOCAL_ONLY)) {
      assertThat(ask(backup, FIRST)).asString().contains("already in use");
      assertThat(Files.size(busy)).isEqualTo(other.kind().bytes());
    }
  }

  @Test
  void faultLastsUntilTheOperationSucceeds() throws Exception {
    DiskRequest read = new DiskRequest(0, Operation.READ, 3 * MIB, 512);
    try (Volume volume = open(image, LOCAL_ONLY)) {
      assertThat(ask(volume, read)).isEqualTo(true);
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
    assertThatThrownBy(() -> open(odd, LOCAL_ONLY))
        .isInstanceOf(VmftException.class)
        .hasMessageContaining("multiple of 512 bytes, found 1000");
    FileStore.open(odd, false).close();
  }

  @Test
  void blockThatIsLostEverywhereIsAnErrorAndNoSickDisk() throws Exception {
    createChecksums(image);
    overwrite(image, 3 * MIB);
    DiskRequest read = new DiskRequest(0, Operation.READ, 3 * MIB, 512);
    try (Volume volume = open(image, LOCAL_ONLY)) {
      assertThat(ask(volume, read)).isEqualTo(false);
      assertThat(linkOf(volume).isSick()).isFalse();
      assertThat(volume.fault()).isEmpty();
      assertThat(volume.report().orElseThrow().damagedBlocks()).isOne();
      assertThat(findings.take()).isEqualTo("DAMAGED the volume's block at byte 3145728");

      assertThat(List.of(ask(volume, read), ask(volume, read))).containsOnly(false);
      assertThat(linkOf(volume).isSick()).as("a backup whose primary had the block").isTrue();
    }
  }

  private static void overwrite(Path file, long offset) throws IOException {
    try (FileStore raw = FileStore.open(file, false)) {
      raw.write(offset, ByteBuffer.wrap(new byte[] {99}));
    }
  }

  private void createChecksums(Path file) throws IOException {
    new VolumeFiles(file).trust();
    try (Volume volume = open(file, LOCAL_ONLY)) {
      var _ = volume.answer(VolumeQuestion.of(VolumeQuestion.Kind.VERIFY, 0));
    }
  }

  @Test
  void dailyScrubFindsWhatTheGuestDoesNotRead() throws Exception {
    createChecksums(image);
    overwrite(image, 10 * MIB);
    Files.setLastModifiedTime(
        image.resolveSibling("checksums"), FileTime.from(Instant.now().plusSeconds(5)));
    Files.setLastModifiedTime(image.resolveSibling("scrubbed"), FileTime.fromMillis(0));

    try (Volume volume = open(image, LOCAL_ONLY)) {
      assertThat(findings.take()).isEqualTo("REPAIRED the volume's block at byte 10485760");
    }
  }

  @Test
  void writesOfAnOlderReleaseAreNoDamageAndTheOtherCopyKeepsWhatDiffers() throws Exception {
    createChecksums(image);
    Path other = Files.copy(image, imageIn("other"));
    overwrite(image, 3 * MIB);
    Files.writeString(image.resolveSibling("progress"), "%-63s\n".formatted("2:7 " + BYTES));

    try (Volume live = open(image, LOCAL_ONLY);
        Volume backup = join(other, live, LOCAL_ONLY)) {
      assertThat(ask(live, new DiskRequest(0, Operation.READ, 3 * MIB, 512))).isEqualTo(true);
      assertThat(ask(backup, FIRST)).isEqualTo(true);
      assertThat(findings.take()).isEqualTo("DIFFERED 1 block");
      assertThat(ProgressFile.read(image.resolveSibling("progress"))).isEqualTo(new Progress(2, 7));
    }
    assertThat(other).hasSameBinaryContentAs(image);
    assertThat(Files.readAllBytes(other.resolveSibling("replaced.img")))
        .hasSize(3 * MIB + 4096)
        .endsWith(Arrays.copyOf(filled(1), 4096));
  }

  @Test
  void imageThatIsLentKeepsItsChecksumsUnlessAProgramChangesIt() throws Exception {
    createChecksums(image);
    VolumeFiles files = new VolumeFiles(image);
    files.lend();
    files.takeBack();
    try (CheckedImage unchanged = files.peek()) {
      assertThat(unchanged.hadTable()).isTrue();
    }

    Files.setLastModifiedTime(image, FileTime.fromMillis(0));
    files.lend();
    overwrite(image, 3 * MIB);

    try (BlockStore copy = files.copyTo(folder.resolve("copy"))) {
      assertThat(folder.resolve("copy")).hasSameBinaryContentAs(image);
    }
    try (Volume volume = open(image, LOCAL_ONLY)) {
      assertThat(ask(volume, new DiskRequest(0, Operation.READ, 3 * MIB, 512))).isEqualTo(true);
    }
  }

  @Test
  void damagedBlockReachesNoCopyOfTheImage() throws Exception {
    createChecksums(image);
    overwrite(image, 3 * MIB);

    assertThatThrownBy(() -> new VolumeFiles(image).copyTo(folder.resolve("copy")))
        .hasMessageContaining("at byte 3145728 is damaged");
  }

  @Test
  void scrubRefusesAnImageThatHasLostItsName() throws Exception {
    try (Volume volume = open(image, LOCAL_ONLY)) {
      Files.move(Files.createFile(folder.resolve("other")), image, REPLACE_EXISTING);

      assertThatThrownBy(() -> volume.answer(VolumeQuestion.of(VolumeQuestion.Kind.VERIFY, 0)))
          .hasMessageContaining("was deleted or replaced");
    }
  }

  @Test
  void imageAndTableFromThePastAreNoticed() throws Exception {
    createChecksums(image);
    Path table = image.resolveSibling("checksums");
    byte[] past = Files.readAllBytes(table);
    try (Volume volume = open(image, LOCAL_ONLY)) {
      assertThat(ask(volume, write(2))).isEqualTo(true);
      assertThat(new VolumeFiles(image).hasTableFromThePast()).isFalse();
    }

    Files.write(table, past);
    assertThat(new VolumeFiles(image).hasTableFromThePast()).isTrue();
    Files.delete(table);
    assertThat(new VolumeFiles(image).hasTableFromThePast()).isFalse();
  }
}
