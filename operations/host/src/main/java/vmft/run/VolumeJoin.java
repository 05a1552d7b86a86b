package vmft.run;

import java.io.IOException;
import java.nio.file.Path;
import vmft.core.ByteRange;
import vmft.disk.CopyingDiskLink;
import vmft.host.records.VolumeReport;
import vmft.host.volume.RemoteSource;
import vmft.host.volume.ReplacedBlocks;
import vmft.host.volume.Reserve;
import vmft.host.volume.VolumeFiles;
import vmft.host.volume.VolumeQuestion;
import vmft.nbd.store.DiskCopy;
import vmft.volume.CheckedImage;
import vmft.volume.ImageCopy;

/** Copies the live replica's volume to a new backup's. */
public final class VolumeJoin implements CopyingDiskLink.Copier {

  private final Path folder;
  private final ReplacedBlocks replaced;

  private final ImageCopy copy;
  private final long startNanos;

  VolumeJoin(VolumeQuestion.Asker live, CheckedImage own, VolumeFiles files) throws IOException {
    this.folder = files.image().toAbsolutePath().getParent();
    this.replaced = files.replacedBlocks();
    try {
      copy = new ImageCopy(own, new RemoteSource(live, this::progress), replaced);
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
    replaced.close();
  }
}
