package vmft.host.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import vmft.channel.HostAndPort;
import vmft.channel.Message;
import vmft.channel.netty.ChannelServer;
import vmft.channel.netty.Inquiry;
import vmft.channel.netty.LogChannel;
import vmft.channel.netty.Responder;
import vmft.control.ReplicaRequest;
import vmft.core.DurableFile;
import vmft.core.MachineId;
import vmft.core.TimeLimit;
import vmft.image.GuestFiles;
import vmft.json.Json;
import vmft.run.GuestCache;
import vmft.run.GuestFile;
import vmft.run.GuestShelf;
import vmft.run.MachineOffer;
import vmft.run.Orders;
import vmft.run.Ports;
import vmft.tls.TlsSettings;

/**
 * Brings the next guest of a running machine to the hosts of its replicas, which fetch it from the
 * command. So the machine can be replaced from any host, and is down only for its boot.
 */
public final class Delivery {
  private static final long POLL_MILLIS = 200;
  private static final String DONE = "done";
  private static final Duration CONNECTION = TimeLimit.ofSeconds(5);

  /** The argument of {@link ReplicaRequest.Kind#STOCK}. */
  private record Parcel(String sha256, long bytes, String from) {}

  private Delivery() {}

  /**
   * Returns when the host of a replica has all files on its disk.
   *
   * @param files with their paths on this host
   * @param host the address of this host
   * @throws IOException with one line
   */
  public static void send(
      List<GuestFile> files, HostAndPort replica, MachineId machine, String host, TlsSettings tls)
      throws IOException, InterruptedException {
    HostAndPort address = Ports.forService(host);
    try (GuestShelf shelf = new GuestShelf(files);
        ChannelServer server =
            ChannelServer.listen(address, tls, shelf::read, Delivery::turnAway)) {
      for (GuestFile file : files) {
        Parcel parcel = new Parcel(file.sha256(), Files.size(file.path()), address.toString());
        ReplicaRequest fetch = new ReplicaRequest(ReplicaRequest.Kind.STOCK, Json.line(parcel));
        while (!new String(Orders.send(replica, tls, machine, fetch), UTF_8).equals(DONE)) {
          TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
      }
    }
  }

  static LogChannel.Listener turnAway(LogChannel channel) {
    return new LogChannel.Listener() {
      @Override
      public void onMessage(Message message) {
        channel.close("this is no replica");
      }

      @Override
      public void onClosed(String reason) {}
    };
  }

  /**
   * The replica's end. The first order starts to fetch a file, and later ones ask how that went.
   */
  public static final class Receiver implements Responder {
    private final Path folder;
    private final String guest;

    /**
     * The file that says that the next guest has begun to arrive. It names the guest that ran then.
     * It is on the disk because another replica may run here before the machine boots again.
     */
    private final Path replaced;

    private final GuestCache shelf;
    private final TlsSettings tls;
    private final ExecutorService threads;
    private final Map<Parcel, Future<Path>> fetches = new HashMap<>();

    /**
     * @param guest the digest of the guest that the replica runs
     */
    public Receiver(Path folder, String guest, TlsSettings tls, ExecutorService threads) {
      this.folder = folder;
      this.guest = guest;
      this.replaced = folder.resolveSibling("replaced-guest");
      this.shelf = new GuestCache(folder, Long.MAX_VALUE);
      this.tls = tls;
      this.threads = threads;
    }

    /**
     * Deletes all other files of the folder, unless an {@code up} has begun to deliver the next
     * guest. That guest's replica deletes them then.
     */
    public synchronized void keepOnly(Set<Path> used) throws IOException {
      if (!awaitsNext()) {
        new GuestCache(folder, 0).prune(used);
        Files.deleteIfExists(replaced);
      }
    }

    private boolean awaitsNext() throws IOException {
      return Files.exists(replaced)
          && Arrays.equals(Files.readAllBytes(replaced), guest.getBytes(UTF_8));
    }

    @Override
    public synchronized InputStream to(String order) throws IOException {
      if (!awaitsNext()) {
        DurableFile.replace(replaced, guest.getBytes(UTF_8));
      }
      Parcel parcel =
          Json.read(order, Parcel.class)
              .filter(it ->
                  it.from != null
                      && GuestFile.isDigest(it.sha256)
                      && it.bytes <= GuestFiles.MAX_CONTAINER_DISK_BYTES)
              .orElseThrow(() -> new IOException("expected the digest, size and place of a file"));
      Future<Path> fetch = fetches.computeIfAbsent(parcel, it -> threads.submit(() -> fetch(it)));
      if (!fetch.isDone()) {
        return new ByteArrayInputStream("busy".getBytes(UTF_8));
      }
      try {
        var _ = fetches.remove(parcel).get();
        return new ByteArrayInputStream(DONE.getBytes(UTF_8));
      } catch (ExecutionException | InterruptedException e) {
        throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
      }
    }

    private Path fetch(Parcel parcel) throws IOException {
      return shelf.get(
          new GuestFile(Path.of("the new guest"), parcel.sha256, parcel.bytes, parcel.bytes),
          copy ->
              Inquiry.ask(
                  HostAndPort.parse(parcel.from),
                  tls,
                  parcel.sha256,
                  CONNECTION,
                  MachineOffer.SILENCE,
                  parcel.bytes,
                  copy));
    }
  }
}
