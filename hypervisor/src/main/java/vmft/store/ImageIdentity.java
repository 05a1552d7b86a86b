package vmft.store;

import java.util.HashMap;
import java.util.Map;
import vmft.core.Term;
import vmft.log.MachineIdentity;

/**
 * What a machine has started from, as {@link MachineIdentity#imageDigest} has it.
 *
 * @param image digest of the guest's only file, or {@code part=digest} pairs if there are several
 * @param snapshot id of the snapshot in which the machine started; null for power-on
 */
public record ImageIdentity(String image, String snapshot) {
  private static final String SNAPSHOT = ",snapshot=";

  public static ImageIdentity of(MachineIdentity machine) {
    String[] parts = machine.imageDigest().split(SNAPSHOT, 2);
    return new ImageIdentity(parts[0], parts.length == 1 ? null : parts[1]);
  }

  /**
   * Returns a machine's identity in its first term, started from another snapshot.
   *
   * @param snapshot its id; null for a machine that gets its state from another replica
   */
  public static MachineIdentity startingFrom(String snapshot, MachineIdentity machine) {
    String image = of(machine).image;
    return machine
        .in(new Term(machine.machine(), 1))
        .withImage(snapshot == null ? image : image + SNAPSHOT + snapshot);
  }

  /** The digest of each part of the guest. */
  public Map<String, String> parts() {
    Map<String, String> digests = new HashMap<>();
    for (String part : image.split(",", -1)) {
      String[] pair = part.split("=", 2);
      digests.put(pair.length == 2 ? pair[0] : "kernel", pair[pair.length - 1]);
    }
    return digests;
  }
}
