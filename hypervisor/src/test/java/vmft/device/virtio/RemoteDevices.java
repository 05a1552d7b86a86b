package vmft.device.virtio;

import vmft.device.Device.OutputSink;
import vmft.device.disk.RemoteDisk;
import vmft.device.virtio.VirtioDevice.Slot;

/** Creates the device of a remote disk without a machine. */
final class RemoteDevices {
  private RemoteDevices() {}

  static VirtioRemoteDisk block(Slot slot, RemoteDisk disk, OutputSink outputs) {
    return new VirtioRemoteDisk(
        slot, disk.forGuest().getFirst(), new RemoteRequests.Outside(disk, outputs));
  }

  static VirtioScsi scsi(Slot slot, RemoteDisk disk, OutputSink outputs) {
    return new VirtioScsi(slot, disk.forGuest(), new RemoteRequests.Outside(disk, outputs));
  }
}
