package vmft.library;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import vmft.api.Device;

/** Knows the devices that a machine has got, because they may have left their power-on state. */
final class UsedDevices {
  private static final ReferenceQueue<Device> COLLECTED = new ReferenceQueue<>();
  private static final Set<Identity> USED = new HashSet<>();

  private UsedDevices() {}

  /** Takes all of these devices for a new machine, or none. */
  static synchronized void take(List<CustomDevice.Added> devices) {
    for (Reference<?> gone = COLLECTED.poll(); gone != null; gone = COLLECTED.poll()) {
      USED.remove((Identity) gone);
    }
    Set<Identity> taken = new HashSet<>();
    for (CustomDevice.Added added : devices) {
      Identity identity = new Identity(added.device());
      if (USED.contains(identity) || !taken.add(identity)) {
        throw Failures.badInput(
            "device %s: expected a new object, found one that a machine has got before; give each"
                + " machine its own devices, through its own builder or loader",
            added.name());
      }
    }
    USED.addAll(taken);
  }

  /** Does not keep a device alive, and ignores its own {@code equals}. */
  private static final class Identity extends WeakReference<Device> {
    private final int hash;

    Identity(Device device) {
      super(device, COLLECTED);
      hash = System.identityHashCode(device);
    }

    @Override
    public boolean equals(Object other) {
      Device device = get();
      return this == other
          || (device != null && other instanceof Identity identity && identity.refersTo(device));
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }
}
