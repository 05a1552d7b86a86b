package vmft.run;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.RemoteDisk;
import vmft.disk.CopyingDiskLink;
import vmft.disk.FileDiskLink;
import vmft.event.EventSink;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.server.ServerEvent;
import vmft.nbd.server.netty.NbdServer;
import vmft.nbd.server.netty.ServerSettings;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.RemoteStore;
import vmft.replica.runtime.VolumeOfStore;
import vmft.replica.runtime.World;
import vmft.store.StoredVolume;
import vmft.tls.TlsSettings;

/**
 * A separate disk in an image file on the replica's host. The guest's requests go straight to the
 * file. Other hosts read it over NBD: new backups, and operators who make a copy.
 */
public final class Volume implements DiskAttachment {
  /** Name of the export, and identity of every volume: only a join makes two of them a pair. */
  private static final String NAME = "volume";

  private final RemoteDisk kind;
  private final VolumeImage image;
  private final Export export;
  private final FileDiskLink link;
  private final NbdServer server;
  private final NbdUri uri;

  /** Used instead of {@link #link} by a joining backup; otherwise null. */
  private CopyingDiskLink copy;

  /** Null unless a host keeps the volume. */
  private ProgressFile progress;

  private volatile EventSink events = event -> {};

  /**
   * @param withheld why others must not read the image yet; empty if they may
   */
  private Volume(
      Path path, VolumeImage image, Optional<String> withheld, HostAndPort listen, TlsSettings tls)
      throws IOException {
    this.image = image;
    kind = kindOf(image.bytes());
    export = Export.forReaders(NAME, image, path.toAbsolutePath().getParent(), this::onEvent);
    withheld.ifPresent(export::withhold);
    InetSocketAddress address = listen.toListenAddress();
    boolean encrypted = tls.protects(address);
    server =
        NbdServer.start(
            address, tls, new Exports(List.of(export)), ServerSettings.DEFAULT, this::onEvent);
    uri = new NbdUri(listen.forOtherHosts().host(), server.address().getPort(), NAME, encrypted);
    link = new FileDiskLink(export.localWriter());
  }

  /**
   * Opens and locks the image from which a machine starts or continues.
   *
   * @param listen where other hosts read the image; port 0 takes a free one
   * @throws VmftException if the file or the address cannot be used
   */
  public static Volume open(Path image, HostAndPort listen, TlsSettings tls) {
    return Disks.open(
        () -> {
          VolumeImage file = VolumeImage.open(image);
          try {
            if (file.bytes() % DiskConfig.SECTOR_BYTES != 0) {
              throw VmftException.badInput(
                  "image %s: expected a size that is a multiple of %d bytes, found %d",
                  image, DiskConfig.SECTOR_BYTES, file.bytes());
            }
            return new Volume(image, file, Optional.empty(), listen, tls);
          } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
          }
        });
  }

  /**
   * Prepares the image of a backup that joins a running machine. The file is left alone until the
   * live replica has accepted the backup and sent the machine's state. Then it is created or
   * resized, and the blocks that differ are copied. Others can read it once it is current.
   *
   * @param image in a folder that exists by then
   * @param live the live replica's {@link #uri}
   * @param expected what the machine has
   * @param listen as in {@link #open}
   * @throws VmftException if the machine has no volume, or the address cannot be used
   */
  public static Volume join(
      Path image, NbdUri live, RemoteDisk expected, HostAndPort listen, TlsSettings tls) {
    if (!expected.equals(kindOf(expected.bytes()))) {
      throw VmftException.badInput(
          "expected a machine with a volume, found the disk '%s'", expected.canonicalText());
    }
    VolumeImage file = VolumeImage.createOnFirstUse(image, expected.bytes());
    Optional<String> withheld = Optional.of("it is still being copied from " + live);
    Volume volume = Disks.open(() -> new Volume(image, file, withheld, listen, tls));
    ClientSettings client = ClientSettings.defaults().withTls(tls).withContexts(DiskCopy.CONTEXTS);
    volume.copy =
        new CopyingDiskLink(
            volume.link,
            volume.export.localWriter(),
            () -> openLive(live, expected, client),
            line -> volume.events.note(line));
    volume.copy.whenCurrent(volume::onCopied);
    return volume;
  }

  private void onCopied(long requests) {
    export.release();
    if (progress != null) {
      progress.onCopied(requests);
    }
  }

  private static BlockStore openLive(NbdUri live, RemoteDisk expected, ClientSettings settings)
      throws IOException {
    RemoteStore view = RemoteStore.openComplete(live, settings);
    long bytes = view.bytes();
    if (bytes != expected.bytes()) {
      view.close();
      throw new IOException(
          "%s: expected %d bytes, found %d".formatted(live, expected.bytes(), bytes));
    }
    return view;
  }

  private static RemoteDisk kindOf(long bytes) {
    return new RemoteDisk(RemoteDisk.Use.SEPARATE, bytes, true, NAME);
  }

  /** For a volume that joins: this precedes its first change, and may create the image's folder. */
  public Volume after(Clearance clearance) {
    image.createAfter(clearance);
    return this;
  }

  /** Notes each flush in a file, and closes that with the volume. */
  public Volume keep(ProgressFile file) {
    progress = file;
    file.setImageBytes(kind.bytes());
    link.afterFlush(file::onFlushed);
    return this;
  }

  @Override
  public void onCurrentIn(long term) throws IOException {
    if (progress != null) {
      progress.onTerm(term);
    }
  }

  /** Describes the disk for the machine's configuration. */
  public RemoteDisk kind() {
    return kind;
  }

  /** Where other hosts read the image. */
  public NbdUri uri() {
    return uri;
  }

  @Override
  public World addTo(World world) {
    return world.withDisk(copy == null ? link : copy);
  }

  @Override
  public Volume tell(EventSink sink) {
    events = sink;
    link.onFault(sink::note);
    return this;
  }

  private void onEvent(ServerEvent event) {
    if (event.kind() == ServerEvent.Kind.FAULT) {
      events.note("volume: " + event.detail());
    }
  }

  @Override
  public Optional<StoredVolume> forStore() {
    return Optional.of(new VolumeOfStore(export.localWriter()));
  }

  @Override
  public Optional<String> fault() {
    return link.fault();
  }

  /**
   * Makes all completed writes durable, and unlocks the image.
   *
   * @throws VmftException if writes may be lost
   */
  @Override
  public void close() {
    if (copy != null) {
      copy.close();
    }
    server.close();
    try (ProgressFile last = progress) {
      link.close();
    } catch (IOException e) {
      throw new VmftException(Failure.FAILED, "cannot close the volume: " + e.getMessage(), e);
    } catch (UncheckedIOException e) {
      throw new VmftException(
          Failure.FAILED, "cannot flush the volume: " + e.getCause().getMessage(), e);
    }
  }
}
