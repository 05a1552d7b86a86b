package vmft.host;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import vmft.channel.HostAndPort;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.event.Event;
import vmft.event.EventSink;
import vmft.nbd.NbdException;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.ClientState;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.server.ServerEvent;
import vmft.nbd.server.netty.NbdServer;
import vmft.nbd.server.netty.ServerSettings;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;
import vmft.nbd.store.OwnerFile;
import vmft.nbd.store.RemoteStore;
import vmft.nbd.wire.ChunkPayload.Extent;
import vmft.replica.Facts;
import vmft.run.Disks;
import vmft.tls.TlsSettings;

/** A disk server. Also when the process ends, it answers requests and makes writes durable. */
public record DiskService(NbdServer server, Exports exports) implements AutoCloseable {
  /**
   * How long a disk waits for its owner to return. That is much longer than the client of a live
   * machine needs to connect again.
   */
  private static final Duration RETURN_OF_OWNER = Duration.ofSeconds(8);

  @Override
  public void close() {
    server.close();
    try {
      exports.close();
    } catch (IOException e) {
      System.err.println("vmft: disk server: " + e.getMessage());
    }
  }

  /**
   * Serves disks, and says so.
   *
   * @param tls for clients, and for disks of other servers
   */
  public static DiskService start(
      List<ExportArgument> disks, HostAndPort listen, TlsSettings tls, EventSink sink)
      throws IOException {
    Consumer<ServerEvent> listener = event -> sink.accept(toEvent(event));
    Exports exports = openAll(disks, tls, listener);
    DiskService running;
    try {
      running =
          new DiskService(
              NbdServer.start(
                  listen.toListenAddress(), tls, exports, ServerSettings.DEFAULT, listener),
              exports);
    } catch (IOException | RuntimeException e) {
      exports.close();
      throw e;
    }
    Runtime.getRuntime().addShutdownHook(new Thread(running::close, "disk-server-end"));
    InetSocketAddress address = running.server.address();
    sink.ready(
        "disk server on %s, exports %s"
            .formatted(
                HostAndPort.of(address).forOtherHosts(),
                String.join(", ", exports.all().stream().map(Export::name).toList())),
        address.getPort());
    return running;
  }

  private static Exports openAll(
      List<ExportArgument> exports, TlsSettings tls, Consumer<ServerEvent> events)
      throws IOException {
    List<Export> opened = new ArrayList<>();
    try {
      for (ExportArgument export : exports) {
        opened.add(open(export, tls, events));
      }
      return new Exports(opened);
    } catch (IOException | IllegalArgumentException e) {
      for (Export export : opened) {
        export.close();
      }
      throw e;
    }
  }

  private static Export open(ExportArgument argument, TlsSettings tls, Consumer<ServerEvent> events)
      throws IOException {
    Path file = argument.file();
    boolean isRemote = argument.upstream().isPresent();
    if (!isRemote) {
      refuseOldSnapshot(file);
    }
    BlockStore store =
        isRemote
            ? connect(argument.upstream().get(), argument.readOnly(), tls)
            : FileStore.open(file, argument.readOnly());
    try {
      return new Export(
              argument.name(),
              store,
              isRemote ? new OwnerFile(file) : OwnerFile.beside(file),
              events)
          .reserveForOwner(RETURN_OF_OWNER);
    } catch (IOException e) {
      store.close();
      throw e;
    }
  }

  /** The first releases had a format for copy-on-write disks, which is no raw image. */
  private static void refuseOldSnapshot(Path file) throws IOException {
    if (file.toString().endsWith(".snapshot") && Files.isRegularFile(file)) {
      try (InputStream in = Files.newInputStream(file)) {
        if (new String(in.readNBytes(8), StandardCharsets.US_ASCII).equals("VMFTSNAP")) {
          throw new IOException(
              "image %s is a copy-on-write disk of an early release; serve it with that release and"
                      .formatted(file)
                  + Program.named(
                      " make a raw image of it: ./vmft disk copy nbd://HOST:PORT/NAME disk.img"));
        }
      }
    }
  }

  private static BlockStore connect(NbdUri upstream, boolean readOnly, TlsSettings tls) {
    try {
      RemoteStore store =
          RemoteStore.open(
              upstream,
              readOnly,
              ClientSettings.defaults().withTls(tls).withContexts(List.of(Extent.ALLOCATION)),
              state -> report(upstream, state));
      try {
        Disks.requireSectors(upstream, store.info());
      } catch (VmftException e) {
        store.close();
        throw e;
      }
      Disks.weakness(upstream, store.info())
          .ifPresent(weakness -> System.err.println("vmft: WARNING: " + weakness));
      return store;
    } catch (NbdException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  private static void report(NbdUri upstream, ClientState state) {
    if (state.kind() == ClientState.Kind.STALLED) {
      System.err.println("vmft: disk stalled, retrying: " + state.why());
    } else if (state.kind() == ClientState.Kind.CONNECTED) {
      System.err.println("vmft: connected to " + upstream);
    }
  }

  private static Event toEvent(ServerEvent event) {
    Facts facts = event.ofMachine() ? Facts.exportOfMachine(event.lateRequests()) : Facts.NONE;
    return Event.named(event.kind().name(), event.detail(), facts);
  }
}
