package vmft.replica.runtime;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import vmft.channel.netty.Responder;
import vmft.console.GuestConsole;
import vmft.log.MarkSink;
import vmft.packet.FrameSink;
import vmft.replica.Durability;
import vmft.replica.Tether;
import vmft.replica.Watchdog;

/**
 * Where a machine's outputs go, and what others learn about it. Called on the replica's thread,
 * except for answers; nothing in it may block.
 *
 * @param uplink takes frames; drops them if the machine has no network
 * @param disk the remote disk, if the machine has one
 * @param keepsUp whether files and pipes take what the machine writes; see {@link #waitingFor}
 * @param tether ties a machine without a backup to a debugger
 * @param answers to questions of other hosts
 * @param durability with the store, if the machine has one
 * @param marks for the replica's trace
 * @param watchdog how a dead guest is found and cured; empty if the guest is not watched
 */
public record World(
    FrameSink uplink,
    GuestConsole console,
    Optional<DiskLink> disk,
    BooleanSupplier keepsUp,
    Tether tether,
    Responder answers,
    Durability durability,
    MarkSink marks,
    Optional<Watchdog.Rules> watchdog) {
  public World(FrameSink uplink, GuestConsole console) {
    this(
        uplink,
        console,
        Optional.empty(),
        () -> true,
        Tether.NONE,
        Responder.NONE,
        Durability.NONE,
        MarkSink.NONE,
        Optional.empty());
  }

  public static World withoutNetwork(GuestConsole console) {
    return new World(frame -> false, console);
  }

  public World withDisk(DiskLink link) {
    return new World(
        uplink, console, Optional.of(link), keepsUp, tether, answers, durability, marks, watchdog);
  }

  /** A guest without a backup stands still while files and pipes do not keep up. */
  public World waitingFor(BooleanSupplier filesAndPipes) {
    return new World(
        uplink, console, disk, filesAndPipes, tether, answers, durability, marks, watchdog);
  }

  public World tiedTo(Tether debugger) {
    return new World(
        uplink, console, disk, keepsUp, debugger, answers, durability, marks, watchdog);
  }

  public World answering(Responder questions) {
    return new World(
        uplink, console, disk, keepsUp, tether, questions, durability, marks, watchdog);
  }

  public World markedIn(MarkSink trace) {
    return new World(uplink, console, disk, keepsUp, tether, answers, durability, trace, watchdog);
  }

  public World watchedBy(Optional<Watchdog.Rules> rules) {
    return new World(uplink, console, disk, keepsUp, tether, answers, durability, marks, rules);
  }

  public World storedBy(Durability store) {
    return new World(uplink, console, disk, keepsUp, tether, answers, store, marks, watchdog);
  }
}
