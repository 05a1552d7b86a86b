package vmft.demo.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.demo.bank.LocalBank.ANY_PORT;
import static vmft.tls.TlsSettings.LOCAL_ONLY;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.cluster.FilesOfHost;
import vmft.core.Term;
import vmft.demo.bank.LocalBank.Replica;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.RemoteDisk;
import vmft.host.volume.Findings;
import vmft.host.volume.VolumeFiles;
import vmft.machine.MachineConfig;
import vmft.nbd.NbdUri;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.server.netty.NbdServer;
import vmft.nbd.server.netty.ServerSettings;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.OwnerFile;
import vmft.packet.ArpPacket;
import vmft.packet.Ipv4Address;
import vmft.protocol.ReplicaState;
import vmft.run.DiskConnection;
import vmft.run.Volume;
import vmft.testing.Wait;

/** Machines with volumes fail over, and machines with any remote disk are saved and continued. */
@Timeout(180)
@Tag("slow")
class VolumePairTest {
  private final LocalBank bank = new LocalBank();
  @TempDir private Path folder;
  private Path imageA;
  private Path imageB;
  private Path saved;

  /** The volume of the last replica that was created. */
  private Volume volume;

  @BeforeEach
  void createImage() throws IOException {
    imageA = Files.createDirectory(folder.resolve("a")).resolve("disk.img");
    imageB = Files.createDirectory(folder.resolve("b")).resolve("disk.img");
    saved = folder.resolve("saved.vm");
    FileStore.create(imageA, 8 << 20).close();
  }

  @AfterEach
  void closeBank() {
    bank.close();
  }

  /** No host answers a repair. */
  private static VolumeFiles files(Path image) {
    return new VolumeFiles(image, (range, taker) -> false, Findings.NONE);
  }

  private Replica open(Path image, long term) throws Exception {
    volume = Volume.open(files(image), term, ANY_PORT, LOCAL_ONLY);
    return bank.replica("first", volume, volume.kind(), term);
  }

  private Replica joining(String name, Path image) throws Exception {
    volume = Volume.join(files(image), volume::answer, volume.kind(), ANY_PORT, LOCAL_ONLY);
    return bank.replica(name, volume, volume.kind(), 1);
  }

  @Test
  void volumeFollowsTheMachineThroughTwoTakeovers() throws Exception {
    Replica first = open(imageA, 1).boot();
    bank.transfer(20);
    Replica second = joining("second", imageB).join(first);
    assertThat(second.running.partnerAddress()).isEqualTo(first.running.address());
    bank.transfer(20);
    assertThat(first.shutDown(saved)).as("the backup would continue it as well").isFalse();
    assertThat(second.shutDown(saved)).isFalse();
    first.close();
    bank.transfer(20);
    assertThat(bank.arbiter.winners)
        .containsEntry(new Term("bank", 2), "second " + second.running.address());

    Replica third = joining("third", imageA).join(second);
    bank.transfer(20);
    second.close();
    bank.transfer(20);
    assertThat(third.running.hasCurrentDisk()).isTrue();
    third.close();
    bank.audit(imageA);
  }

  @Test
  void newerReleaseTakesTheVolumeOverWhileClientsWrite() throws Exception {
    Replica first = open(imageA, 1).boot();
    bank.transfer(20);
    bank.upgrades++;
    Replica newer = joining("newer", imageB).startJoining(first);
    while (!first.running.status().state().isFinal()) {
      assertThat(newer.running.status().state()).isNotEqualTo(ReplicaState.HALTED);
      bank.transfer(5);
    }
    first.close();
    bank.transfer(20);
    assertThat(bank.arbiter.winners.get(new Term("bank", 2))).startsWith("newer ");
    bank.audit(imageB);

    Replica backup = joining("backup", imageA).join(newer);
    newer.close();
    bank.transfer(20);
    backup.close();
    bank.audit(imageA);
  }

  @Test
  void newerReleaseRepeatsAWriteThatIsOutstanding() throws Exception {
    Replica first = open(imageA, 1).boot();
    bank.transfer(1);
    FutureTask<Void> transfers = transferInBackground(200);
    first.disk.hold(request -> request.operation() == Operation.WRITE);
    bank.upgrades++;
    Replica newer = joining("newer", imageB).join(first);
    transfers.get();
    newer.close();
    bank.audit(imageB);
  }

  @Test
  void machineStaysIfTheNewerReleaseCannotFlushItsVolume() throws Exception {
    Replica first = open(imageA, 1).boot();
    bank.upgrades++;
    Replica newer = joining("newer", imageB);
    newer.disk.failFlushes();
    assertThat(newer.startJoining(first).running.awaitEnd().reason()).contains("failed a flush");
    bank.transfer(20);
    assertThat(bank.arbiter.winners).as("no takeover").hasSize(1);
  }

  @Test
  void clientsWaitUntilTheBackupHasFlushed() throws Exception {
    Replica first = open(imageA, 1).boot();
    Replica second = joining("second", imageB).join(first);
    bank.transfer(1);
    second.disk.hold(request -> request.operation() == Operation.FLUSH);
    FutureTask<Void> transfer = transferInBackground(1);
    Wait.until(
        "the status says why",
        () -> String.valueOf(first.running.status().clientsWait()).contains("flushed its disk"));
    assertThat(bank.history.acknowledgements().count()).isEqualTo(1);
    second.disk.release();
    transfer.get();
    assertThat(bank.arbiter.winners).as("no failover").hasSize(1);
  }

  @Test
  void backupWhoseFlushFailsLeavesTheMachineToItsPrimary() throws Exception {
    Replica first = open(imageA, 1).boot();
    Replica second = joining("second", imageB).join(first);
    second.disk.hold(request -> request.operation() == Operation.FLUSH);
    second.disk.fail();
    assertThat(second.running.awaitEnd().reason()).contains("failed a flush");
    assertThat(second.running.hasCurrentDisk()).isFalse();
    bank.transfer(1);
    assertThat(bank.arbiter.winners.get(new Term("bank", 2))).startsWith("first ");
  }

  @ParameterizedTest
  @CsvSource({"first, true", "first, false", "second, true"})
  void replicaLeavesItsSickDiskAndTheGuestSeesNoError(String sick, boolean fails) throws Exception {
    Replica first = open(imageA, 1).boot();
    Replica second = joining("second", imageB).join(first);
    bank.transfer(1);
    Replica leaving = sick.equals("first") ? first : second;
    FutureTask<Void> transfers = transferInBackground(200);
    leaving.disk.hold(request -> request.operation() == Operation.WRITE);
    leaving.disk.fallSick();
    if (fails) {
      leaving.disk.fail();
    }

    transfers.get();

    assertThat(leaving.running.awaitEnd().state()).isEqualTo(ReplicaState.HALTED);
    assertThat(bank.arbiter.winners.get(new Term("bank", 2))).doesNotStartWith(sick);
    assertThat(bank.history.acknowledgements().count()).isEqualTo(201);
    (leaving == first ? second : first).close();
    bank.audit(leaving == first ? imageB : imageA);
  }

  @ParameterizedTest
  @ValueSource(strings = {"first", "second"})
  void replicaLeavesBlocksThatItCannotRepairAndTheGuestSeesNoError(String damaged)
      throws Exception {
    Replica first = open(imageA, 1).boot();
    Replica second = joining("second", imageB).join(first);
    bank.transfer(20);
    Replica leaving = damaged.equals("first") ? first : second;

    for (int offset = 100; offset < 8 << 20; offset += 4096) {
      FilesOfHost.flipBit(leaving == first ? imageA : imageB, offset);
    }
    bank.transfer(200);

    assertThat(leaving.running.awaitEnd().state()).isEqualTo(ReplicaState.HALTED);
    assertThat(bank.arbiter.winners.get(new Term("bank", 2))).doesNotStartWith(damaged);
    (leaving == first ? second : first).close();
    bank.audit(leaving == first ? imageB : imageA);
  }

  @Test
  void machineThatCannotLeaveItsSickDiskRetriesTheRequest() throws Exception {
    Replica first = open(imageA, 1).boot();
    bank.transfer(1);
    FutureTask<Void> transfers = transferInBackground(200);
    AtomicReference<DiskRequest> chosen = new AtomicReference<>();
    AtomicInteger attempts = new AtomicInteger();
    first.disk.hold(request -> {
      if (request.operation() != Operation.WRITE) {
        return false;
      }
      chosen.compareAndSet(null, request);
      return request.number() == chosen.get().number() && attempts.incrementAndGet() == 1;
    });
    first.disk.fallSick();
    first.disk.fail();

    transfers.get();

    assertThat(attempts).hasValue(2);
    first.close();
    bank.audit(imageA);
  }

  private FutureTask<Void> transferInBackground(int count) {
    FutureTask<Void> transfers =
        new FutureTask<>(() -> {
          bank.transfer(count);
          return null;
        });
    new Thread(transfers, "client").start();
    return transfers;
  }

  @Test
  void refusedBackupLeavesItsImageAlone() throws Exception {
    Replica first = open(imageA, 1).boot();
    Volume live = volume;
    joining("second", imageB).join(first);
    volume = live;
    Path precious = Files.writeString(folder.resolve("c.img"), "precious");
    Replica refused = joining("third", precious).startJoining(first);
    assertThat(refused.running.awaitEnd().reason()).contains("cannot join the machine");
    assertThat(refused.running.hasCurrentDisk()).isFalse();
    refused.close();
    assertThat(precious).hasContent("precious");
  }

  @Test
  void lastReplicaIsSavedWithoutAMajorityAndRepeatsItsRequests() throws Exception {
    Replica first = open(imageA, 1).boot();
    Replica second = joining("second", imageB).join(first);
    bank.transfer(20);
    first.disk.hold(request -> request.operation() == Operation.WRITE);
    bank.arbiter.answers = false;
    second.close();
    Wait.until(
        "it claims", () -> first.running.status().state() == ReplicaState.CLAIMING_TO_STAY_LIVE);
    assertThat(first.shutDown(saved)).isTrue();
    assertThat(first.shutDown(folder.resolve("again.vm"))).isTrue();
    assertThat(folder.resolve("again.vm")).doesNotExist();
    first.close();

    bank.arbiter.answers = true;
    Replica continued = open(imageA, 2).continueFrom(saved);
    bank.transfer(20);
    assertThat(continued.sent.get(0))
        .isEqualTo(ArpPacket.gratuitous(MachineConfig.DEFAULT_MAC, Ipv4Address.ANY));
    Replica backup = joining("third", imageB).join(continued);
    continued.close();
    bank.transfer(20);
    backup.close();
    bank.audit(imageB);
  }

  @Test
  void machineWithASharedDiskContinuesInItsNextTerm() throws Exception {
    Export export =
        new Export("disk", FileStore.open(imageA, false), OwnerFile.beside(imageA), event -> {});
    try (Exports exports = new Exports(List.of(export));
        NbdServer server =
            NbdServer.start(
                ANY_PORT.toListenAddress(), LOCAL_ONLY, exports, ServerSettings.DEFAULT, e -> {})) {
      NbdUri uri = new NbdUri("127.0.0.1", server.address().getPort(), "disk", false);
      Replica first = sharing(uri, 1).boot();
      bank.transfer(20);
      first.disk.hold(request -> request.operation() == Operation.WRITE);
      assertThat(first.shutDown(saved)).isTrue();
      first.close();

      Replica continued = sharing(uri, 2).continueFrom(saved);
      bank.transfer(20);
      assertThat(export.owner()).contains(new Term("bank", 2));
      continued.close();
    }
    bank.audit(imageA);
  }

  private Replica sharing(NbdUri uri, long term) throws Exception {
    DiskConnection disk = DiskConnection.toShared(uri, LOCAL_ONLY);
    return bank.replica("first", disk, disk.kind(RemoteDisk.Use.SHARED, true), term);
  }
}
