package vmft.replica.runtime;

import java.util.Optional;
import java.util.function.BooleanSupplier;
import vmft.channel.netty.Responder;
import vmft.console.GuestConsole;
import vmft.packet.FrameSink;

/**
 * Where a machine's outputs go, and what others learn about it. Called on the replica's thread,
 * except for answers; nothing in it may block.
 *
 * @param uplink takes frames; drops them if the machine has no network
 * @param disk the remote disk, if the machine has one
 * @param keepsUp whether files and pipes take what the machine writes; see {@link #waitingFor}
 * @param held whether a debugger holds a guest without a backup
 * @param answers to questions of other hosts
 */
public record World(
    FrameSink uplink,
    GuestConsole console,
    Optional<DiskLink> disk,
    BooleanSupplier keepsUp,
    BooleanSupplier held,
    Responder answers) {
  public World(FrameSink uplink, GuestConsole console) {
    this(uplink, console, Optional.empty(), () -> true, () -> false, Responder.NONE);
  }

  public static World withoutNetwork(GuestConsole console) {
    return new World(frame -> false, console);
  }

  public World withDisk(DiskLink link) {
    return new World(uplink, console, Optional.of(link), keepsUp, held, answers);
  }

  /** A guest without a backup stands still while files and pipes do not keep up. */
  public World waitingFor(BooleanSupplier filesAndPipes) {
    return new World(uplink, console, disk, filesAndPipes, held, answers);
  }

  public World heldWhile(BooleanSupplier debuggerHolds) {
    return new World(uplink, console, disk, keepsUp, debuggerHolds, answers);
  }

  public World answering(Responder questions) {
    return new World(uplink, console, disk, keepsUp, held, questions);
  }
}
