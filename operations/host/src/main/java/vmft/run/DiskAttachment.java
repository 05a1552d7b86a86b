package vmft.run;

import java.io.IOException;
import java.util.Optional;
import vmft.disk.FileDiskLink;
import vmft.event.EventSink;
import vmft.host.records.VolumeReport;
import vmft.host.volume.VolumeQuestion;
import vmft.log.MachineIdentity;
import vmft.replica.runtime.World;
import vmft.store.StoredVolume;

/** The connection to a machine's disk, if the disk is not part of the machine's state. */
public interface DiskAttachment extends AutoCloseable {
  DiskAttachment NONE = world -> world;

  World addTo(World world);

  /** Sends changes of the connection's state to a sink. */
  default DiskAttachment tell(EventSink sink) {
    return this;
  }

  /** Claims a shared disk for a machine that is about to start. */
  default void begin(MachineIdentity identity) throws InterruptedException {}

  /** Lets the replica claim a shared disk itself, once its backup has accepted the machine. */
  default void beginOncePaired() {}

  /** Lets a volume note that it is current in a term. Blocks. */
  default void onCurrentIn(long term) throws IOException {}

  /**
   * Returns the volume's report, or empty unless the disk is a volume. Any thread may call this.
   */
  default Optional<VolumeReport> report() {
    return Optional.empty();
  }

  /** Answers another host. Blocks. */
  default byte[] answer(VolumeQuestion question) throws IOException {
    throw new IOException("the machine has no volume");
  }

  /** The disk, if it is a volume. */
  default Optional<StoredVolume> forStore() {
    return Optional.empty();
  }

  /**
   * One line on why the disk does not serve the guest now, such as a full file system; for any
   * thread.
   */
  default Optional<String> fault() {
    return Optional.empty();
  }

  /**
   * Makes completed writes durable. Call it after {@link
   * vmft.replica.runtime.RunningReplica#shutDown}.
   *
   * @throws vmft.core.VmftException if that fails; the snapshot must then not be continued
   */
  @Override
  default void close() {}

  /** An image file that the guest changes. */
  record ChangingFile(FileDiskLink link) implements DiskAttachment {
    @Override
    public World addTo(World world) {
      return world.withDisk(link);
    }

    @Override
    public DiskAttachment tell(EventSink sink) {
      link.onFault(sink::note);
      return this;
    }

    @Override
    public Optional<String> fault() {
      return link.fault();
    }

    @Override
    public void close() {
      link.close();
    }
  }
}
