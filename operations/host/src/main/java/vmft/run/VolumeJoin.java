package vmft.run;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import vmft.core.ByteRange;
import vmft.disk.CopyingDiskLink;
import vmft.host.records.VolumeReport;
import vmft.host.volume.RemoteSource;
import vmft.host.volume.ReplacedBlocks;
import vmft.host.volume.Reserve;
import vmft.host.volume.VolumeFiles;
import vmft.host.volume.VolumeQuestion;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.RemoteStore;
import vmft.tls.TlsSettings;
import vmft.volume.CheckedImage;
import vmft.volume.ImageCopy;
import vmft.volume.PlainSource;

/** Copies the live replica's volume to a new backup's. */
public final class VolumeJoin implements CopyingDiskLink.Copier {
  /**
   * The live replica's volume.
   *
   * @param uri see {@link Volume#uri}
   * @param replica empty if its release has no checksums
   */
  public record Live(NbdUri uri, Optional<VolumeQuestion.Asker> replica) {}

  private final Path folder;
  private final ReplacedBlocks replaced;

  /** The view of the live replica's volume, or null unless that replica has an older release. */
  private final RemoteStore view;

  private final ImageCopy copy;
  private final long startNanos;

  VolumeJoin(Live live, CheckedImage own, VolumeFiles files, TlsSettings tls) throws IOException {
    this.folder = files.image().toAbsolutePath().getParent();
    this.replaced = files.replacedBlocks();
    ClientSettings settings =
        ClientSettings.defaults().withTls(tls).withContexts(DiskCopy.CONTEXTS);
    view = live.replica.isPresent() ? null : RemoteStore.openComplete(live.uri, settings);
    try {
      if (view != null && view.bytes() != own.bytes()) {
        throw new IOException(
            "%s: expected %d bytes, found %d".formatted(live.uri, own.bytes(), view.bytes()));
      }
      copy =
          new ImageCopy(
              own,
              view == null
                  ? new RemoteSource(live.replica.get(), this::progress)
                  : new PlainSource(view, own),
              replaced);
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
    startNanos = System.nanoTime();
  }

  private VolumeReport.Join progress() {
    ImageCopy.Progress has = copy.progress();
    return VolumeReport.Join.after(System.nanoTime() - startNanos, has.done(), has.total());
  }

  @Override
  public void findEqual(DiskCopy.Ranges found) throws IOException {
    copy.findEqual(found);
  }

  @Override
  public void copy(ByteRange range) throws IOException {
    Reserve.require(folder, range.length());
    copy.copy(range);
  }

  @Override
  public void close() throws IOException {
    try (Closeable last = view) {
      replaced.close();
    }
  }
}
