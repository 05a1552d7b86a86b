package vmft.device.virtio;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import vmft.device.Device.OutputSink;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk;
import vmft.device.virtio.VirtioDevice.Slot;

/**
 * The devices for the parts of a {@link RemoteDisk}. The replica and the log know only the whole.
 */
public final class RemoteDisks {
  private final List<VirtioRemoteDisk> devices = new ArrayList<>();

  /** Puts a device into the slot for the disk with this number. */
  @FunctionalInterface
  public interface Slots {
    VirtioRemoteDisk plug(int disk, Function<Slot, VirtioRemoteDisk> create);
  }

  public RemoteDisks(RemoteDisk whole, Slots slots, OutputSink outputs) {
    VirtioRemoteDisk.Numbers numbers = new VirtioRemoteDisk.Numbers();
    long end = 0;
    for (RemoteDisk part : whole.forGuest()) {
      long base = end;
      devices.add(
          slots.plug(
              devices.size(), slot -> new VirtioRemoteDisk(slot, part, outputs, numbers, base)));
      end += part.bytes();
    }
  }

  /** See {@link VirtioRemoteDisk#requestsMade}. */
  public long requestsMade() {
    return devices.get(0).requestsMade();
  }

  /** Requests without an answer, oldest first. */
  public List<DiskRequest> outstanding() {
    return devices.size() == 1
        ? devices.get(0).outstanding()
        : devices.stream()
            .flatMap(it -> it.outstanding().stream())
            .sorted(Comparator.comparingLong(DiskRequest::number))
            .toList();
  }

  /** The device that has made a request; if none has, one that refuses the answer. */
  public VirtioRemoteDisk awaiting(long number) {
    for (VirtioRemoteDisk device : devices) {
      if (device.awaits(number)) {
        return device;
      }
    }
    return devices.get(0);
  }
}
