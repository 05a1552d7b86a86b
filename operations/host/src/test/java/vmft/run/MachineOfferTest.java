package vmft.run;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.control.ReplicaReport;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.image.GuestImage;
import vmft.json.Json;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.mail.Mailbox;
import vmft.protocol.ReplicaState;
import vmft.replay.DigestSchedule;
import vmft.replica.LiveStart;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.World;
import vmft.riscv64.boot.RiscvImages;
import vmft.run.MachineOffer.Services;
import vmft.setup.TestGuests;
import vmft.testing.HostileInput;
import vmft.tls.TlsSettings;

class MachineOfferTest {
  private static final MachineConfig CONFIG = MachineConfig.DEFAULT.withMemoryMiB(8);
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String GROUP = "t1=a:1,t2=b:2,t3=c:3";

  @TempDir private Path folder;

  private static MachineIdentity identity(Path image) throws Exception {
    GuestImage guest = RiscvImages.load(image, CONFIG.imageRange());
    try (Machine machine = new Machine(CONFIG, guest, TestGuests.ENGINE)) {
      return new MachineIdentity(
          new Term("test", 1), guest.sha256(), CONFIG.canonicalText(), machine.engineIdentity(), 0);
    }
  }

  @Test
  void replicaAnswersOtherHostsWhileItRuns() throws Exception {
    Path image = Files.copy(TestGuests.path("echo"), folder.resolve("guest"));
    GuestImage loaded = RiscvImages.load(image, CONFIG.imageRange());
    try (Machine machine = new Machine(CONFIG, loaded, TestGuests.ENGINE);
        ReplicaControl control =
            new ReplicaControl(
                new PreparedMachine(
                    machine,
                    identity(image),
                    image.toString(),
                    DiskAttachment.NONE,
                    new Services(null, "localhost:7100", null),
                    null),
                " --insecure",
                new ReplicaWatch(event -> {}, false, false),
                false,
                new Mailbox(frame -> {}, () -> {}));
        RunningReplica replica =
            RunningReplica.unprotected(
                LiveStart.powerOn(machine, entry -> {}),
                0,
                DigestSchedule.OFF,
                World.withoutNetwork(bytes -> {}).answering(control),
                new NetworkInput(),
                milestone -> {});
        var socket = control.serve(replica)) {
      replica.acceptBackup(
          identity(image), HostAndPort.parse("127.0.0.1:0"), TlsSettings.LOCAL_ONLY, text -> null);
      HostAndPort address = replica.address();

      ReplicaReport report = OfferedMachine.status(address, TlsSettings.LOCAL_ONLY, PATIENCE);
      assertThat(report.machine()).isEqualTo("test");
      assertThat(report.status().state()).isEqualTo(ReplicaState.UNPROTECTED);
      assertThat(report.protect())
          .isEqualTo("./vmft backup --join " + address + " --tas ID=HOST:PORT,… --insecure");

      assertThat(OfferedMachine.watchProtected(address, TlsSettings.LOCAL_ONLY)).isEmpty();

      OfferedMachine offered = OfferedMachine.fetch(address, TlsSettings.LOCAL_ONLY, PATIENCE);
      PreparedMachine copy = offered.prepare(Services.NONE);
      try (Machine unused = copy.machine()) {
        assertThat(copy.guestFiles()).isEqualTo(image.toString());
        assertThat(copy.services()).isEqualTo(new Services(null, "localhost:7100", null));
        assertThat(identity(image).differencesFrom(copy.self())).isEmpty();
      }
      assertThatThrownBy(
              () -> MachineOffer.ask(address, TlsSettings.LOCAL_ONLY, PATIENCE).arbiterFor(address))
          .hasMessageContaining("--tas");
    }
  }

  @Test
  void hostileOfferIsRefusedWithOneLine() throws Exception {
    Path image = TestGuests.path("echo");
    String disk = "nbd://h/disk";
    HostileInput.from(
            json(identity(image), "" + image, new Services(disk, "h:7100", null), GROUP),
            json(identity(image), "" + image, new Services(null, null, "br0"), ""))
        .feedTo(bytes -> MachineOffer.parse(new String(bytes, UTF_8)));
  }

  private static String json(
      MachineIdentity machine, String files, Services services, String arbiter) {
    return Json.line(new MachineOffer(machine, files, services, arbiter));
  }

  /** Hosts keep offers, and ask replicas of other releases for them. */
  @Test
  void pairingHasTheFormOfEarlierReleases() {
    MachineIdentity machine = new MachineIdentity(new Term("test", 3), "0f", "c", "jit 6", 5);
    String json =
        "{\"machine\":\"test\",\"generation\":{\"number\":3},\"imageDigest\":\"0f\","
            + "\"configuration\":\"c\",\"engine\":\"jit 6\",\"powerOnEpochNanos\":5}";
    assertThat(Json.line(machine)).isEqualTo(json);
    assertThat(Json.read(json, MachineIdentity.class)).contains(machine);
  }

  @Test
  void filesWithoutDigestAreRefused() throws Exception {
    MachineIdentity machine = identity(TestGuests.path("echo"));
    Services none = new Services(null, null, null);
    for (String files :
        new String[] {
          "kernel=/k\ninitrd=/etc/passwd",
          "kernel=/k\nbios=/etc/passwd",
          "kernel=/k\ndisk=/etc/passwd",
          "kernel=/\u001b[2Jk"
        }) {
      assertThatThrownBy(() -> MachineOffer.parse(json(machine, files, none, "")))
          .as(files)
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void loopbackOfAnotherHostIsNotOurs() throws Exception {
    MachineOffer offer =
        MachineOffer.parse(
            json(
                identity(TestGuests.path("echo")),
                "/k",
                new Services(null, null, null),
                "t1=127.0.0.1:1,t2=127.0.0.1:2,t3=127.0.0.1:3"));
    assertThat(offer.arbiterFor(HostAndPort.parse("127.0.0.1:7200"))).startsWith("t1=127.0.0.1:1");
    assertThatThrownBy(() -> offer.arbiterFor(HostAndPort.parse("192.0.2.1:7200")))
        .isInstanceOf(VmftException.class)
        .hasMessageContaining("only its own host reaches");
  }
}
