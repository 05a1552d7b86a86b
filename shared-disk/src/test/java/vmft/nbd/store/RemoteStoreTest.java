package vmft.nbd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.nbd.Holder;
import vmft.nbd.NbdUri;
import vmft.nbd.client.BlockClient;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.ClientState;
import vmft.nbd.client.netty.CuttingRelay;
import vmft.nbd.client.netty.NbdClient;
import vmft.nbd.client.netty.TestServer;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.server.netty.NbdServer;
import vmft.nbd.server.netty.ServerSettings;
import vmft.nbd.wire.ChunkPayload.Extent;
import vmft.nbd.wire.NbdError;
import vmft.tls.TlsSettings;

final class RemoteStoreTest {
  private static final int BYTES = 1 << 20;
  private static final ClientSettings SETTINGS =
      ClientSettings.defaults().withContexts(List.of(Extent.ALLOCATION));

  @TempDir private Path folder;

  @Test
  void writesReachTheDiskOfTheOtherServer() throws Exception {
    Path image = folder.resolve("image");
    try (TestServer other = TestServer.of(image, BYTES);
        RemoteStore store = open(other.uri())) {
      store.write(4096, ByteBuffer.wrap(new byte[] {1, 2, 3}));
      store.writeZeroes(4097, 1, true);
      store.flush();
      ByteBuffer found = ByteBuffer.allocate(3);
      store.read(4096, found);
      assertThat(found.array()).containsExactly(1, 0, 3);
      assertThat(store.extents(0, BYTES).get(0).hole()).isTrue();
    }
    assertThat(Files.readAllBytes(image)[4098]).isEqualTo((byte) 3);
  }

  @Test
  void fencingWorksInFrontOfAnotherServer() throws Exception {
    CompletableFuture<String> shutOut = new CompletableFuture<>();
    try (TestServer other = TestServer.of(folder.resolve("image"), BYTES);
        Exports exports = new Exports(List.of(export(open(other.uri()))));
        NbdServer proxy =
            NbdServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TlsSettings.LOCAL_ONLY,
                exports,
                ServerSettings.DEFAULT,
                event -> {});
        BlockClient old =
            connect(
                proxy,
                new Holder(new Term("m", 1), true),
                state -> {
                  if (state.kind() == ClientState.Kind.SHUT_OUT) {
                    shutOut.complete(state.why());
                  }
                });
        BlockClient fresh = connect(proxy, new Holder(new Term("m", 2), false), state -> {})) {
      assertThat(fresh.info().fenced()).isTrue();
      old.write(0, new byte[512], status -> {});
      assertThat(shutOut.get(10, TimeUnit.SECONDS)).contains("term");
      CompletableFuture<NbdError> written = new CompletableFuture<>();
      fresh.write(0, new byte[512], written::complete);
      assertThat(written.get(10, TimeUnit.SECONDS)).isEqualTo(NbdError.OK);
    }
  }

  @Test
  void closingFailsRequestsThatWaitForTheServer() throws Exception {
    try (TestServer other = TestServer.of(folder.resolve("image"), BYTES);
        CuttingRelay relay = CuttingRelay.to(other.address(), () -> 600)) {
      RemoteStore store = open(new NbdUri("127.0.0.1", relay.port(), "disk", false));
      relay.close();
      CompletableFuture<Void> write =
          CompletableFuture.runAsync(
              () ->
                  assertThatThrownBy(() -> store.write(0, ByteBuffer.allocate(8192)))
                      .isInstanceOf(IOException.class)
                      .hasMessageContaining("closed"),
              Daemon.executor("test"));
      store.close();
      write.get(10, TimeUnit.SECONDS);
    }
  }

  private Export export(RemoteStore store) throws IOException {
    return new Export("disk", store, new OwnerFile(folder.resolve("fence")), event -> {});
  }

  private static RemoteStore open(NbdUri uri) throws IOException {
    return RemoteStore.open(uri, false, SETTINGS, state -> {});
  }

  private static BlockClient connect(
      NbdServer server, Holder holder, Consumer<ClientState> listener) throws IOException {
    NbdUri uri = new NbdUri("127.0.0.1", server.address().getPort(), "disk", false);
    return NbdClient.open(uri, Optional.of(holder), SETTINGS, listener);
  }
}
