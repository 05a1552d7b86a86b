package vmft.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.tls.TlsSettings.LOCAL_ONLY;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.FreePorts;
import vmft.core.VmftException;
import vmft.device.disk.RemoteDisk;
import vmft.nbd.NbdUri;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.server.netty.NbdServer;
import vmft.nbd.server.netty.ServerSettings;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.OwnerFile;
import vmft.replica.runtime.World;

@Timeout(60)
class DiskConnectionTest {
  @TempDir private Path folder;

  @Test
  void closingAfterASaveFailsUnlessTheServerFlushes() throws IOException {
    Path image = folder.resolve("disk.img");
    FileStore store = FileStore.create(image, 1 << 20);
    Export export = new Export("disk", store, OwnerFile.beside(image), event -> {});
    try (Exports exports = new Exports(List.of(export));
        NbdServer server =
            NbdServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                LOCAL_ONLY,
                exports,
                ServerSettings.DEFAULT,
                event -> {})) {
      NbdUri uri = new NbdUri("127.0.0.1", server.address().getPort(), "disk", false);
      DiskConnection.requireSafeToShare(RemoteDiskArgument.parse(uri.toString()), LOCAL_ONLY);
      assertThatCode(ofSavedMachine(uri)::close).doesNotThrowAnyException();

      DiskConnection disk = ofSavedMachine(uri);
      store.close(); // the server's flushes fail from now on
      assertThatThrownBy(disk::close)
          .isInstanceOf(VmftException.class)
          .hasMessageContaining("cannot flush");
    }
  }

  @Test
  @Tag("slow")
  void serverWithoutFencingIsSharedOnlyForReading() throws Exception {
    int port = FreePorts.next();
    String command = "exec nbdkit -i 127.0.0.1 -p %d memory 1M --run 'echo ready; cat'";
    Process server = new ProcessBuilder("sh", "-c", command.formatted(port)).start();
    try (OutputStream whoseEndStopsIt = server.getOutputStream()) {
      assertThat(server.inputReader().readLine()).isEqualTo("ready");
      String disk = "nbd://127.0.0.1:%d/x".formatted(port);

      DiskConnection.requireSafeToShare(RemoteDiskArgument.parse(disk + ",mode=ro"), LOCAL_ONLY);
      assertThatThrownBy(
              () -> DiskConnection.requireSafeToShare(RemoteDiskArgument.parse(disk), LOCAL_ONLY))
          .hasMessageContaining("does not fence");
    }
  }

  private static DiskConnection ofSavedMachine(NbdUri uri) {
    DiskConnection disk = DiskConnection.toShared(uri, LOCAL_ONLY);
    var _ = disk.kind(RemoteDisk.Use.SHARED, true);
    disk.addTo(World.withoutNetwork(bytes -> {})).disk().orElseThrow().onMachineSaved();
    return disk;
  }
}
