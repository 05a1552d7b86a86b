package vmft.cli;

import java.io.IOException;
import java.io.OutputStream;
import java.util.function.IntConsumer;
import picocli.CommandLine.Option;
import vmft.core.Daemon;
import vmft.core.VmftException;
import vmft.event.EventSink;

/** How a long-running command reports what happens, and when it stops. */
final class EventOptions {
  @Option(
      names = "--json",
      description = "Print events and status as JSON on stdout, one object per line.")
  private boolean json;

  @Option(
      names = "--stop-with-stdin",
      description = "Exit when stdin is closed, for a process that another program starts.")
  private boolean stopWithStdin;

  EventSink sink() {
    return json ? EventSink.json(System.out) : EventSink.human(System.err);
  }

  boolean json() {
    return json;
  }

  /**
   * Does what {@link #watchStdin()} does, for a command that can also forward stdin to a guest.
   *
   * @param records whether it has a trace, which a shutdown hook completes
   */
  void watchStdin(ConsoleOptions console, boolean records) {
    if (stopWithStdin && console.interactive()) {
      throw VmftException.badInput(
          "--interactive and --stop-with-stdin cannot be combined: both read stdin");
    }
    watchStdin(records ? System::exit : Runtime.getRuntime()::halt);
  }

  /**
   * Ends this process when its parent dies, however it dies, if {@code --stop-with-stdin} is given.
   */
  void watchStdin() {
    watchStdin(Runtime.getRuntime()::halt);
  }

  private void watchStdin(IntConsumer exit) {
    if (stopWithStdin) {
      Daemon.start("stdin-watcher", () -> exitAtEndOfInput(exit));
    }
  }

  private static void exitAtEndOfInput(IntConsumer exit) {
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      // a broken stdin counts as closed
    }
    exit.accept(0);
  }
}
