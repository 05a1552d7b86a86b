package vmft.demo.commands;

import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;

/** The demo as commands to type, each in its own terminal. */
final class ByHand {
  private static final String DIR = "runs/by-hand";
  private static final String PREPARE = "rm -rf " + DIR + " && mkdir -p " + DIR;
  private static final String KILL = "pkill -%s -f 'primary kv --backup 127.0.0.1:7200'";
  private static final String SESSION = "vmft-demo";

  /** What to type in which terminal. */
  private static final List<TerminalCommand> TERMINALS =
      Program.named(
              """
              arbiter 1: ./vmft tas --id t1 --group ARBITER --dir DIR/t1
              arbiter 2: ./vmft tas --id t2 --group ARBITER --dir DIR/t2
              arbiter 3: ./vmft tas --id t3 --group ARBITER --dir DIR/t3
              switch: ./vmft switch --listen SWITCH --capture DIR/frames
              backup: ./vmft backup kv --listen BACKUP SERVICES --trace DIR/backup.trace
              primary: ./vmft primary kv --backup BACKUP SERVICES --trace DIR/primary.trace
              clients, once the machine is PROTECTED: ./vmft clients --switch SWITCH --seconds 30 \
              --history DIR/history.jsonl
              kill the primary while the clients work: KILL
              """)
          .replace("SERVICES", "--tas ARBITER --switch SWITCH")
          .replace("ARBITER", "t1=127.0.0.1:7301,t2=127.0.0.1:7302,t3=127.0.0.1:7303")
          .replace("SWITCH", "127.0.0.1:7100")
          .replace("BACKUP", "127.0.0.1:7200")
          .replace("DIR", DIR)
          .replace("KILL", KILL.formatted("KILL"))
          .lines()
          .map(line -> line.split(": ", 2))
          .map(parts -> new TerminalCommand(parts[0], parts[1]))
          .toList();

  /** The user starts the last two when ready. */
  private static final int RUN_AT_ONCE = 6;

  private record TerminalCommand(String title, String command) {}

  private ByHand() {}

  /** Prints what to type in which terminal. */
  static void print(PrintStream out) {
    out.println("Open eight terminals in this folder, or let tmux do it:");
    out.println(Program.named("    ./vmft demo --by-hand --tmux"));
    out.println();
    out.println("First, in any terminal:");
    out.println("    " + PREPARE);
    for (int i = 0; i < TERMINALS.size(); i++) {
      out.printf("%nTerminal %d: %s%n", i + 1, TERMINALS.get(i).title());
      out.println("    " + TERMINALS.get(i).command());
    }
    out.println();
    out.println("The backup takes over, and the clients notice only a pause. Try also:");
    out.println("    " + KILL.formatted("STOP") + "    # freeze it; -CONT thaws it, and it halts");
    out.println(Program.named("    ./vmft trace dump ") + DIR + "/backup.trace --time | less");
    out.println(Program.named("    ./vmft check ") + DIR + "/history.jsonl");
    out.println("Ctrl-C in a terminal ends its process.");
  }

  /** Opens all terminals in one tmux window, labelled, and shows them. */
  static void openTerminals() throws InterruptedException {
    String folder = System.getenv().getOrDefault("VMFT_HOME", ".");
    run("sh", "-c", "cd '" + folder + "' && " + PREPARE);
    boolean inside = System.getenv("TMUX") != null;
    if (inside) {
      tmux("new-window", "-n", SESSION, "-c", folder);
    } else {
      tmux("new-session", "-d", "-s", SESSION, "-x", "200", "-y", "60", "-c", folder);
    }
    tmux("set-option", "-w", "pane-border-status", "top");
    tmux("set-option", "-w", "pane-border-format", " #{pane_index}: #{@title} ");
    for (int i = 0; i < TERMINALS.size(); i++) {
      TerminalCommand terminal = TERMINALS.get(i);
      if (i > 0) {
        tmux("split-window", "-c", folder);
        tmux("select-layout", "tiled");
      }
      tmux("set-option", "-p", "@title", terminal.title());
      // Typed into a shell, so that the user can change and repeat the command.
      tmux("send-keys", "-l", terminal.command());
      if (i < RUN_AT_ONCE) {
        tmux("send-keys", "Enter");
      }
    }
    if (!inside) {
      run("tmux", "attach", "-t", SESSION);
    }
  }

  /** Outside tmux, the new session is the target; inside, the new window is the current one. */
  private static void tmux(String command, String... arguments) throws InterruptedException {
    List<String> line = new ArrayList<>(List.of("tmux", command));
    if (System.getenv("TMUX") == null && !command.equals("new-session")) {
      line.addAll(List.of("-t", SESSION));
    }
    line.addAll(List.of(arguments));
    run(line.toArray(String[]::new));
  }

  private static void run(String... command) throws InterruptedException {
    try {
      int exit = new ProcessBuilder(command).inheritIO().start().waitFor();
      if (exit != 0) {
        throw new VmftException(
            Failure.FAILED,
            "Cannot open the terminals: '%s' failed. End an earlier session with: %s"
                .formatted(String.join(" ", command), "tmux kill-session -t " + SESSION));
      }
    } catch (IOException e) {
      throw new VmftException(
          Failure.MISSING,
          Program.named(
              "Cannot run tmux. Install it, or type the commands that ./vmft demo --by-hand prints."),
          e);
    }
  }
}
