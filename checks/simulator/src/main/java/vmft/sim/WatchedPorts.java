package vmft.sim;

import java.util.List;
import java.util.Optional;
import vmft.replay.Output;
import vmft.replica.Watchdog;
import vmft.sim.Report.Figure;
import vmft.store.ConsoleTail;

/** The ports of a replica whose guest may fall ill: it has a console and a watchdog. */
final class WatchedPorts extends SimPorts implements Watchdog.Listener {
  /** The bytes of the console that are kept, which are enough for the last line of a panic. */
  private static final int TAIL_BYTES = 100;

  private final SimHost host;
  private ConsoleTail console = ConsoleTail.EMPTY;

  WatchedPorts(SimHost host, SimRandom random) {
    super(host, random);
    this.host = host;
  }

  private static boolean isReport(byte[] frame) {
    return SimClient.ReplyFrame.parse(frame)
        .filter(it -> it.client() == Illness.SUPERVISOR)
        .isPresent();
  }

  @Override
  public Optional<Watchdog.Rules> watchdog() {
    return Optional.of(
        host.world.bug.watchdog(
            new Watchdog.Rules(
                Watchdog.Cure.RESET,
                Watchdog.Kind.SERVICES,
                WatchedPorts::isReport,
                this,
                Illness.SCALE)));
  }

  @Override
  public void onDeath(Watchdog.Death death) {
    host.world.log.add(host.role, "finds its guest dead:", death.cause());
  }

  @Override
  public void onRevival() {
    host.world.log.count(Figure.RESETS);
  }

  @Override
  public void transmit(Output output) {
    transmittedByPrimary(output);
    super.transmit(output);
  }

  @Override
  public void transmittedByPrimary(Output output) {
    ConsoleTail longer = console.after(List.of(output));
    console = new ConsoleTail(longer.written(), longer.newest(TAIL_BYTES));
  }

  @Override
  public long consoleWritten() {
    return console.written();
  }

  @Override
  public byte[] consoleOutput() {
    return console.last();
  }

  @Override
  public void continueConsole(long written, byte[] output) {
    console = new ConsoleTail(written, output);
  }
}
