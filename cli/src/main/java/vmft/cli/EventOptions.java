package vmft.cli;

import java.io.IOException;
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

  /** Like {@link #watchStdin()}, for a command that can also forward stdin to a guest. */
  void watchStdin(ConsoleOptions console) {
    if (stopWithStdin && console.interactive()) {
      throw VmftException.badInput(
          "--interactive and --stop-with-stdin cannot be combined: both read stdin");
    }
    watchStdin();
  }

  /** With {@code --stop-with-stdin}, ends this process when its parent dies, however it dies. */
  void watchStdin() {
    if (stopWithStdin) {
      Daemon.start("stdin-watcher", EventOptions::exitAtEndOfInput);
    }
  }

  private static void exitAtEndOfInput() {
    try {
      while (System.in.read() >= 0) {
        // input has no meaning here
      }
    } catch (IOException e) {
      // a broken stdin counts as closed
    }
    Runtime.getRuntime().halt(0);
  }
}
