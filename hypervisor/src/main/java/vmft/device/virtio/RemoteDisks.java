package vmft.device.virtio;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import vmft.device.Device.OutputSink;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.Drive;
import vmft.device.disk.RemoteDisk;
import vmft.device.virtio.VirtioDevice.Slot;

/**
 * The devices for the drives of a {@link RemoteDisk}. The replica and the log know only the whole.
 */
public final class RemoteDisks {
  private final RemoteRequests.Outside outside;
  private final List<RemoteRequests<?>> devices = new ArrayList<>();

  /** Puts devices into the machine. */
  @FunctionalInterface
  public interface Slots {
    /**
     * Returns the device.
     *
     * @param number counts the devices of this bus
     */
    VirtioDevice plug(Drive.Bus bus, int number, Function<Slot, VirtioDevice> create);
  }

  /**
   * @param outputs takes the requests that change a shared disk
   */
  public RemoteDisks(RemoteDisk whole, Slots slots, OutputSink outputs) {
    outside = new RemoteRequests.Outside(whole, outputs);
    for (Drive drive : whole.forGuest()) {
      if (drive.bus() == Drive.Bus.VIRTIO) {
        VirtioDevice disk =
            slots.plug(drive.bus(), devices.size(), it -> new VirtioRemoteDisk(it, drive, outside));
        devices.add(((VirtioRemoteDisk) disk).requests);
      }
    }
    List<Drive> scsi = whole.drives().on(Drive.Bus.SCSI);
    if (!scsi.isEmpty()) {
      VirtioDevice controller =
          slots.plug(Drive.Bus.SCSI, 0, it -> new VirtioScsi(it, scsi, outside));
      devices.add(((VirtioScsi) controller).requests);
    }
  }

  /** Requests made since power-on, which is also the number of the next one. */
  public long requestsMade() {
    return outside.next;
  }

  /** Requests without an answer, oldest first. */
  public List<DiskRequest> outstanding() {
    return devices.size() == 1
        ? devices.getFirst().outstanding()
        : devices.stream()
            .flatMap(it -> it.outstanding().stream())
            .sorted(Comparator.comparingLong(DiskRequest::number))
            .toList();
  }

  /** See {@link RemoteRequests#receiveData}. */
  public void receiveData(long number, int offset, byte[] bytes) {
    awaiting(number).receiveData(number, offset, bytes);
  }

  /** See {@link RemoteRequests#complete}. */
  public void complete(long number, boolean ok) {
    awaiting(number).complete(number, ok);
  }

  /** The device that has made a request; if none has, one that refuses the answer. */
  private RemoteRequests<?> awaiting(long number) {
    for (RemoteRequests<?> device : devices) {
      if (device.awaits(number)) {
        return device;
      }
    }
    return devices.getFirst();
  }
}
