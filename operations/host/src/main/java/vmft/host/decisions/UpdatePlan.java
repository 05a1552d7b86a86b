package vmft.host.decisions;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.mail.GuestReleases;
import vmft.mail.Releases;

/**
 * How a running machine gets to the release that an operator wishes. {@code --dry-run} prints it.
 */
public sealed interface UpdatePlan {
  /** What an update leaves free for the services that run, unless that is a tenth of the volume. */
  long RESERVE_BYTES = 64 << 20;

  /** The release runs already. */
  record Nothing() implements UpdatePlan {}

  /**
   * The guest gets the release, and replaces containers.
   *
   * @param dropped the releases that make room
   */
  record Update(List<Long> dropped) implements UpdatePlan {}

  /**
   * The guest gets the release, and boots with it.
   *
   * @param reasons in the operator's words
   * @param withNewGuest whether a new guest has its parts. Otherwise the volume gets them, and the
   *     parts of the earlier releases stay where they are
   */
  record Boot(List<String> reasons, List<Long> dropped, boolean withNewGuest)
      implements UpdatePlan {}

  /** Nothing changes; {@code why} is one line. */
  record Refuse(String why) implements UpdatePlan {}

  /**
   * What a command wishes.
   *
   * @param parts all that the release needs
   * @param missingBytes of those that the guest lacks
   * @param bootReasons what only a boot changes
   * @param guestReasons what only a new guest changes
   * @param growsVolume whether the boot makes room
   */
  record Wish(
      String digest,
      Set<String> parts,
      long missingBytes,
      List<String> bootReasons,
      List<String> guestReasons,
      boolean growsVolume) {}

  static UpdatePlan of(String machine, Wish wish, GuestReleases.State guest) {
    List<String> reasons =
        Stream.concat(wish.guestReasons.stream(), wish.bootReasons.stream()).toList();
    // A release from vmft 1.3 is sent again, so that later commands can change one part of it.
    boolean runs = guest.digest().equals(Optional.of(wish.digest)) && guest.recipe().isPresent();
    if (runs && wish.guestReasons.isEmpty()) {
      return new Nothing(); // other settings of the machine boot it all the same
    }
    Optional<List<Long>> dropped = makeRoom(wish, guest);
    if (!wish.guestReasons.isEmpty()
        || (!reasons.isEmpty() && !guest.hasHistory())
        || (dropped.isEmpty() && wish.growsVolume)) {
      return new Boot(reasons, List.of(), true);
    }
    if (dropped.isEmpty()) {
      return new Refuse(
          Program.named(
                  "%s is unchanged: the update needs %,d MiB on its volume, which has %,d free. Make room with ./vmft exec, or add a larger --volume, which boots it")
              .formatted(
                  machine,
                  (withReserve(wish.missingBytes, guest) >> 20) + 1,
                  guest.freeBytes() >> 20));
    }
    return reasons.isEmpty() ? new Update(dropped.get()) : new Boot(reasons, dropped.get(), false);
  }

  /** Returns the room that new files need on the volume. */
  static long withReserve(long bytes, GuestReleases.State guest) {
    return bytes + (bytes == 0 ? 0 : Math.min(RESERVE_BYTES, guest.volumeBytes() / 10));
  }

  /** Returns the fewest of the oldest releases that have to go, or empty if all would not help. */
  private static Optional<List<Long>> makeRoom(Wish wish, GuestReleases.State guest) {
    List<Releases.Entry> kept = new ArrayList<>(guest.releases().kept());
    List<Releases.Entry> dispensable =
        guest.hasHistory() ? guest.releases().dispensable() : List.of();
    Map<String, Long> sizes = guest.partBytes();
    Set<String> freed = new HashSet<>();
    for (int count = 0; ; count++) {
      long room =
          guest.freeBytes() + freed.stream().mapToLong(it -> sizes.getOrDefault(it, 0L)).sum();
      if (withReserve(wish.missingBytes, guest) <= room) {
        return Optional.of(dispensable.stream().limit(count).map(Releases.Entry::number).toList());
      } else if (count == dispensable.size()) {
        return Optional.empty();
      }
      kept.remove(dispensable.get(count));
      freed.addAll(dispensable.get(count).parts());
      freed.removeAll(wish.parts);
      kept.forEach(it -> freed.removeAll(it.parts()));
    }
  }
}
