package vmft.sim;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogEntry.OutputProduced;
import vmft.replay.Output;
import vmft.sim.Report.Figure;
import vmft.sim.SimStorage.BlockContent;

/**
 * Checks the writes to one disk: only the newest one that has opened the disk writes, and all
 * writes form one history. Writes to a shared disk are outputs, so the output rule applies to them
 * as well.
 */
final class WriteChecker {
  /** Position of writes that did not have to wait for the present backup. */
  private static final int FREE = -1;

  private final SimWorld world;
  private final boolean shared;
  private SimDiskConnection newest;

  /** Whether a new host will make this disk equal to another one. */
  private boolean outdated;

  /** Stamps of all writes by index. Writes reach the disk in any order. */
  private final Map<Long, SimGuest.Stamp> history = new HashMap<>();

  /** Log entries of writes that the backup has received. */
  private final List<OutputProduced> entriesReceived = new ArrayList<>();

  /**
   * The position of each write that the live replica has released, among the log's entries for
   * writes.
   */
  private final Map<Long, Integer> positions = new HashMap<>();

  private int nextPosition;

  private final Map<Role, Long> lastReleased = new EnumMap<>(Role.class);

  WriteChecker(SimWorld world, boolean shared) {
    this.world = world;
    this.shared = shared;
  }

  void opened(SimDiskConnection user) {
    newest = user;
    if (outdated && user.isOfPresentHost()) {
      outdated = false;
      history.clear(); // the old host may have written what no client has seen
    }
  }

  boolean isOpenedBy(Role role) {
    return newest != null && newest.role() == role;
  }

  void entryReceived(OutputProduced entry) {
    entriesReceived.add(entry);
  }

  void snapshotTaken() {
    entriesReceived.clear();
    nextPosition = 0;
  }

  /** Writes released before this moment may reach the disk at any time. */
  void protectionBegins() {
    positions.replaceAll((request, position) -> FREE);
  }

  void replaced(Role role) {
    outdated = !shared;
    lastReleased.remove(role);
  }

  void released(Role role, DiskRequest request) {
    if (!shared) {
      return;
    }
    Long before = lastReleased.put(role, request.number());
    Violation.unless(
        before == null || before < request.number(),
        "a replica releases disk writes in order",
        () -> role + ": #" + request.number() + " after #" + before);
    if (role == world.checkers.live()) {
      positions.put(request.number(), nextPosition++);
      if (world.checkers.isProtectedPrimary(role)) {
        checkEntryReceived(request);
      }
    }
  }

  private void checkEntryReceived(DiskRequest request) {
    int position = positions.get(request.number());
    Violation.unless(
        position < entriesReceived.size(),
        "no disk write is released before the backup has its log entry",
        () ->
            "%s was released, the backup has the entries of %d writes"
                .formatted(request, entriesReceived.size()));
    OutputProduced logged = entriesReceived.get(position);
    DiskRequest discard =
        new DiskRequest(request.number(), Operation.DISCARD, request.offset(), request.length());
    // A replica may zero a range that the guest has discarded.
    boolean zeroedDiscard =
        request.operation() == Operation.WRITE_ZEROES_AND_UNMAP && isLogged(discard, logged);
    Violation.unless(
        isLogged(request, logged) || zeroedDiscard,
        "the released disk write is the logged one",
        () -> request + ", but the log has " + logged);
  }

  private static boolean isLogged(DiskRequest request, OutputProduced logged) {
    return new Output(logged.count(), OutputKind.DISK, request.toBytes()).entry().equals(logged);
  }

  /** A block is about to be written. */
  void written(SimDiskConnection user, BlockContent content) {
    Violation.unless(
        user == newest || user.number > newest.number,
        "no write lands after another replica has opened the disk",
        () -> user + " writes, but the disk belongs to " + newest);
    if (content.isZeros()) {
      return;
    }
    checkHistory(content.stamp());
    boolean mustWait = shared && world.checkers.isProtectedPrimary(user.role());
    int position = positions.getOrDefault(content.request(), Integer.MAX_VALUE);
    Violation.unless(
        !mustWait || position < entriesReceived.size(),
        "no write reaches the disk before the backup has its log entry",
        content::toString);
  }

  private void checkHistory(SimGuest.Stamp stamp) {
    SimGuest.Stamp known = history.putIfAbsent(stamp.index(), stamp);
    if (known == null) {
      world.log.count(Figure.WRITES);
      checkFollows(stamp.index());
      checkFollows(stamp.index() + 1);
    } else {
      Violation.unless(
          known.equals(stamp),
          "a repeated write is identical",
          () -> "write " + stamp.index() + " differs from the one before");
    }
  }

  private void checkFollows(long index) {
    SimGuest.Stamp stamp = history.get(index);
    SimGuest.Stamp before = history.get(index - 1);
    if (stamp == null || (before == null && index != 0)) {
      return;
    }
    Violation.unless(
        stamp.previous() == (index == 0 ? 0 : before.state()),
        "writes continue the history on the disk",
        () -> "write " + index + " belongs to another history");
  }
}
