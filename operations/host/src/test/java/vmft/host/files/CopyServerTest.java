package vmft.host.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.channel.netty.ChannelServer;
import vmft.core.Sha256;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.KeptCopy;
import vmft.host.records.Progress;
import vmft.host.records.Setting;
import vmft.host.records.Situation;
import vmft.machine.MachineConfig;
import vmft.run.Clearance;
import vmft.setup.Engine;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/** Host b fetches the real files of a stopped machine from host a. */
@Tag("slow")
class CopyServerTest {
  private static final int BYTES = (32 << 20) + 1_000_448;
  private static final TlsSettings TLS = TlsSettings.LOCAL_ONLY;

  private final Hosts hosts = Hosts.create("a", List.of(new Hosts.Host("a", "127.0.0.1")));

  @TempDir private Path path;
  private Blueprint bank;
  private MachineFolder a;
  private MachineFolder b;
  private String volume;
  private ChannelServer server;

  @BeforeEach
  void stopMachine() throws IOException {
    byte[] kernel = "code".getBytes(UTF_8);
    String digest = HexFormat.of().formatHex(Sha256.create().digest(kernel));
    Map<Setting, String> settings = Blueprints.settings(MachineConfig.DEFAULT, Engine.JIT);
    settings.putAll(Map.of(Setting.VOLUME, "/data:1G", Setting.GUEST, digest));
    bank = Situation.blueprint(settings);
    a = new MachineFolder("a", path.resolve("a"));
    b = new MachineFolder("b", path.resolve("b"));
    a.remember(bank);
    b.remember(bank);
    Files.write(Files.createDirectories(a.guest(bank)).resolve(digest), kernel);
    volume = a.newCopy(bank).id();
    scribble(a.volume(bank, volume), 1);
    Files.writeString(a.progress(bank, volume), "3:77 " + BYTES);
    Files.writeString(
        Files.createDirectories(a.store(bank, "s").path()).resolve("1-0-7.log"), "log");
    b.recycleCopy(bank, Optional.empty(), "own");
    scribble(b.volume(bank, "own"), 2);
    listen();
  }

  private void listen() throws IOException {
    server =
        new CopyServer(new Neighbours(hosts, TLS, () -> Fleet.NONE), name -> a)
            .listen(new HostAndPort("127.0.0.1", 0), TLS);
  }

  @AfterEach
  void closeServer() {
    server.close();
  }

  private static void scribble(Path image, long seed) throws IOException {
    Random random = new Random(seed);
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      for (int i = 0; i < 30; i++) {
        byte[] data = new byte[random.nextInt(20_000)];
        random.nextBytes(data);
        file.seek(i == 0 ? BYTES - data.length : random.nextInt(BYTES - data.length));
        file.write(data);
      }
    }
  }

  private RemoteOriginal open(Hosts asker, String disk, String store) throws IOException {
    KeptCopy wanted = new KeptCopy(bank, Optional.of(disk), Optional.of(store), Optional.of("r"));
    HostAndPort at = new HostAndPort("127.0.0.1", server.port());
    return new RemoteOriginal(asker.machine("bank"), TLS, at, b, wanted);
  }

  private KeptCopy own(Optional<String> store, Optional<String> savedBy) {
    return new KeptCopy(bank, Optional.of("own"), store, savedBy);
  }

  @Test
  void copyHasTheVolumeTheStoreAndTheGuest() throws IOException {
    RemoteOriginal original = open(hosts, volume, "s");
    assertThat(original.hasSavedMemory()).isFalse();

    original.copyTo(own(Optional.of("t"), Optional.empty()), Optional.empty(), Clearance.NONE);

    assertThat(Files.mismatch(a.volume(bank, volume), b.volume(bank, "own"))).isEqualTo(-1);
    assertThat(b.progress(bank, Item.COPY, "own")).isEqualTo(new Progress(3, 77));
    assertThat(b.store(bank, "t").path().resolve("1-0-7.log")).hasContent("log");
    assertThat(b.inventory(bank, Optional.empty()).hasGuest()).isTrue();
    assertThat(b.incoming(bank)).doesNotExist();
  }

  @Test
  void memoryDoesNotArriveIfTheOriginalChanges() throws IOException {
    Files.writeString(a.saved(bank, "r"), "memory");
    RemoteOriginal original = open(hosts, volume, "s");
    Files.writeString(a.saved(bank, "r"), "other memory");
    KeptCopy own = own(Optional.empty(), Optional.of("r"));

    assertThatThrownBy(() -> original.copyTo(own, Optional.empty(), Clearance.NONE))
        .hasMessageContaining("have changed");
    assertThat(b.list(bank, Item.SAVED)).isEmpty();

    open(hosts, volume, "s").copyTo(own, Optional.empty(), Clearance.NONE);
    assertThat(b.saved(bank, "r")).hasContent("other memory");
  }

  @Test
  void olderVolumeIsOverwrittenOnlyWhenTheOtherHostIsNoLongerNeeded() throws IOException {
    Files.writeString(a.saved(bank, "r"), "memory");
    for (String recycled : List.of("own", "own1")) { // the second has checksums
      String id = recycled + "1";
      scribble(a.volume(bank, volume), id.length());
      KeptCopy own = new KeptCopy(bank, Optional.of(id), Optional.empty(), Optional.of("r"));

      open(hosts, volume, "s")
          .copyTo(
              own,
              Optional.of(recycled),
              () -> {
                server.close();
                b.recycleCopy(bank, Optional.of(recycled), id);
              });

      assertThat(Files.mismatch(a.volume(bank, volume), b.volume(bank, id))).isEqualTo(-1);
      assertThat(b.saved(bank, "r")).hasContent("memory");
      listen();
    }
  }

  @Test
  void olderFilesStayIfTheOtherHostHasDied() throws IOException {
    RemoteOriginal original = open(hosts, volume, "s");
    Files.delete(a.volume(bank, volume));
    KeptCopy own = own(Optional.of("t"), Optional.empty());

    assertThatIOException()
        .isThrownBy(() -> original.copyTo(own, Optional.of("own"), () -> fail("it has cleared")));
  }

  @Test
  void refusesWrongKeyAndFilesThatAreMissingOrCutShort() throws IOException {
    Hosts others = Hosts.create("a", hosts.members());
    assertThatThrownBy(() -> open(others, volume, "s")).hasMessageContaining("the key");
    assertThatThrownBy(() -> open(hosts, "../copy-" + volume, "s")).hasMessageContaining("lacks");
    assertThatThrownBy(() -> open(hosts, volume, "gone")).hasMessageContaining("memory");

    Files.writeString(a.volume(bank, volume), "half a restore");

    assertThatThrownBy(() -> open(hosts, volume, "s")).hasMessageContaining("complete volume");
  }
}
