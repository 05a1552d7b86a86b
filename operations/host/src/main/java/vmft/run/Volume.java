package vmft.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import vmft.channel.HostAndPort;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.Drives;
import vmft.device.disk.RemoteDisk;
import vmft.disk.CopyingDiskLink;
import vmft.disk.FileDiskLink;
import vmft.event.EventSink;
import vmft.host.records.VolumeReport;
import vmft.host.volume.ProgressFile;
import vmft.host.volume.Upkeep;
import vmft.host.volume.VolumeFiles;
import vmft.host.volume.VolumeQuestion;
import vmft.json.Json;
import vmft.nbd.NbdUri;
import vmft.nbd.server.Export;
import vmft.nbd.server.Exports;
import vmft.nbd.server.ServerEvent;
import vmft.nbd.server.netty.NbdServer;
import vmft.nbd.server.netty.ServerSettings;
import vmft.nbd.store.FileStore;
import vmft.replica.runtime.VolumeOfStore;
import vmft.replica.runtime.World;
import vmft.store.StoredVolume;
import vmft.tls.TlsSettings;

/**
 * A separate disk in an image file on the replica's host. The guest's requests go straight to the
 * file, which has checksums. New backups ask for the blocks that differ. Operators who make a copy
 * read it over NBD.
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

  private final ProgressFile progress;

  /** Answer other hosts, whose own threads may be interrupted, which would close the image. */
  private final ExecutorService answers = Executors.newCachedThreadPool(Daemon.threads("volume"));

  private volatile boolean current;

  /** What a new backup has said last; null before the first one. */
  private volatile VolumeReport.Join join;

  private volatile EventSink events = event -> {};

  private Volume(
      VolumeFiles files,
      VolumeImage image,
      ProgressFile progress,
      HostAndPort listen,
      TlsSettings tls)
      throws IOException {
    this.image = image;
    this.progress = progress;
    kind = kindOf(image.bytes());
    Path folder = files.image().toAbsolutePath().getParent();
    export = Export.forReaders(NAME, image, folder, this::onEvent);
    export.withhold("it is still being copied");
    InetSocketAddress address = listen.toListenAddress();
    boolean encrypted = tls.protects(address);
    server =
        NbdServer.start(
            address, tls, new Exports(List.of(export)), ServerSettings.DEFAULT, this::onEvent);
    uri = new NbdUri(listen.forOtherHosts().host(), server.address().getPort(), NAME, encrypted);
    link = new FileDiskLink(export.localWriter());
    link.afterFlush(progress::onFlushed);
  }

  /**
   * Opens and locks the image from which a machine starts or continues.
   *
   * @param term that the start claims
   * @param listen where other hosts read the image; port 0 takes a free one
   * @throws VmftException if the file or the address cannot be used
   */
  public static Volume open(VolumeFiles files, long term, HostAndPort listen, TlsSettings tls) {
    return Disks.open(() -> {
      FileStore file = FileStore.open(files.image(), false);
      if (file.bytes() % DiskConfig.SECTOR_BYTES != 0) {
        file.close();
        throw VmftException.badInput(
            "image %s: expected a size that is a multiple of %d bytes, found %d",
            files.image(), DiskConfig.SECTOR_BYTES, file.bytes());
      }
      ProgressFile progress = new ProgressFile(files.progress(), term);
      VolumeImage image = VolumeImage.open(files, progress, file);
      try {
        Volume volume = new Volume(files, image, progress, listen, tls);
        volume.onCurrent();
        return volume;
      } catch (IOException | RuntimeException e) {
        try (progress) {
          image.close();
        }
        throw e;
      }
    });
  }

  /**
   * Prepares the image of a backup that joins a running machine. The file is left alone until the
   * live replica has accepted the backup and sent the machine's state. Then it is created or
   * resized, and the blocks that differ are copied. Others can read it once it is current.
   *
   * @param files in a folder that exists by then
   * @param expected what the machine has
   * @param listen as in {@link #open}
   * @throws VmftException if the machine has no volume, or the address cannot be used
   */
  public static Volume join(
      VolumeFiles files,
      VolumeQuestion.Asker live,
      RemoteDisk expected,
      HostAndPort listen,
      TlsSettings tls) {
    if (!expected.with(Drives.NONE).equals(kindOf(expected.bytes()))) {
      throw VmftException.badInput(
          "expected a machine with a volume, found the disk '%s'", expected.canonicalText());
    }
    ProgressFile progress = new ProgressFile(files.progress(), 0);
    VolumeImage image = new VolumeImage(files, progress, expected.bytes());
    Volume volume = Disks.open(() -> new Volume(files, image, progress, listen, tls));
    volume.copy =
        new CopyingDiskLink(
            volume.link,
            expected.bytes(),
            () -> new VolumeJoin(live, image.checked(), files),
            line -> volume.events.note(line));
    volume.copy.whenCurrent(requests -> {
      progress.onCopied(requests);
      volume.onCurrent();
    });
    return volume;
  }

  private void onCurrent() {
    current = true;
    export.release();
    image.upkeep().orElseThrow().onCurrent();
  }

  private static RemoteDisk kindOf(long bytes) {
    return new RemoteDisk(RemoteDisk.Use.SEPARATE, bytes, true, NAME);
  }

  /**
   * Makes a joining volume wait for a clearance before its first change. The clearance may create
   * the image's folder.
   */
  public Volume after(Clearance clearance) {
    image.createAfter(clearance);
    return this;
  }

  @Override
  public void onCurrentIn(long term) throws IOException {
    progress.onTerm(term);
  }

  @Override
  public Optional<VolumeReport> report() {
    return image
        .upkeep()
        .map(it -> new VolumeReport(it.usedBytes(), it.image().damagedBlocks(), join));
  }

  @Override
  public byte[] answer(VolumeQuestion question) throws IOException {
    if (!current) {
      throw new IOException("its volume is still being copied");
    }
    Upkeep upkeep = image.upkeep().orElseThrow();
    boolean verifies = question.kind() == VolumeQuestion.Kind.VERIFY;
    if (!verifies) {
      join = question.join();
    }
    try {
      return answers
          .submit(() ->
              verifies
                  ? Json.line(upkeep.verify(question.region())).getBytes(UTF_8)
                  : question.answerFrom(upkeep.image()))
          .get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause().getMessage(), e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the replica ends");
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
    answers.shutdown();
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
