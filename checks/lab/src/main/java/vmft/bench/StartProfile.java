package vmft.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import vmft.cluster.ClusterException;
import vmft.demo.scenario.Demo;

/**
 * Where the time of one command on one computer goes.
 *
 * @param phases the seconds after which each has ended, the whole command last
 * @param threads CPU seconds by process and kind of thread. A thread's last moments may be missing.
 */
record StartProfile(Map<String, Double> phases, double cpuSeconds, Map<String, Double> threads) {
  static final String ELAPSED = "elapsed";

  private static final long POLL_MILLIS = 50;
  private static final int POLLS_PER_SAMPLE = 10;

  /** The phases, by a part of the line that a log gets at their end. */
  private static final Map<String, String> PHASES =
      Map.of(
          " is ready on port", "until the arbiter votes",
          " on this host (process", "until the guest runs",
          " copies it to protect it", "until the backup joins",
          " are in step", "until it is protected");

  /**
   * @param home the command's XDG_DATA_HOME, which its processes inherit
   * @param logs the folder of the machine's logs
   */
  static StartProfile of(List<String> command, Path home, Path logs)
      throws IOException, InterruptedException {
    Path output = home.resolve("output");
    Map<String, Double> phases = new LinkedHashMap<>();
    Threads threads = new Threads(home);
    Map<Path, Long> old = new HashMap<>();
    for (Path log : filesIn(logs)) {
      old.put(log, Files.size(log));
    }
    double before = Proc.childrenCpuSeconds(ProcessHandle.current());
    long began = System.nanoTime();
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    process.getOutputStream().close();
    for (int poll = 0; !process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS); poll++) {
      for (Path log : filesIn(logs)) {
        String text = Proc.read(log);
        // A new replica begins its log anew.
        old.computeIfPresent(log, (_, size) -> text.length() < size ? null : size);
        String added = text.substring(Math.toIntExact(old.getOrDefault(log, 0L)));
        PHASES.forEach((words, phase) -> {
          if (added.contains(words)) {
            phases.putIfAbsent(phase, Demo.secondsSince(began));
          }
        });
      }
      if (poll % POLLS_PER_SAMPLE == 0) {
        threads.sample();
      }
    }
    phases.put(ELAPSED, Demo.secondsSince(began));
    if (process.exitValue() != 0) {
      throw new ClusterException(Files.readString(output, UTF_8).strip());
    }
    threads.sample();
    double ended = Proc.childrenCpuSeconds(ProcessHandle.current()) - before;
    return new StartProfile(
        phases, ended + Proc.cpuSeconds(threads.processes()), threads.seconds());
  }

  private static List<Path> filesIn(Path folder) {
    try (Stream<Path> files = Files.list(folder)) {
      return files.toList();
    } catch (IOException e) {
      return List.of(); // it is not there yet, or its process has ended
    }
  }

  /** The threads of all JVMs with one home. */
  private static final class Threads {
    private record Sample(String name, long nanos) {}

    private final Path home;
    private final Map<Long, String> roles = new HashMap<>();
    private final Map<Path, Sample> last = new HashMap<>();

    Threads(Path home) {
      this.home = home;
    }

    List<ProcessHandle> processes() {
      return ProcessHandle.allProcesses()
          .filter(it -> Proc.read(it.pid(), "comm").equals("java\n"))
          .filter(it -> Proc.read(it.pid(), "environ").contains("XDG_DATA_HOME=" + home + "\0"))
          .sorted((one, other) -> Long.compare(one.pid(), other.pid()))
          .toList();
    }

    void sample() {
      for (ProcessHandle process : processes()) {
        String role = roles.get(process.pid());
        if (role == null) {
          role = roleOf(Proc.read(process.pid(), "cmdline"));
          roles.put(process.pid(), role);
        }
        for (Path thread : filesIn(Proc.folder(process.pid()).resolve("task"))) {
          String name = role + ", " + kindOf(Proc.read(thread.resolve("comm")).strip());
          long nanos = Proc.cpuNanos(thread, Proc.OWN_TIME, Proc.OWN_TIME);
          if (nanos != Proc.GONE) {
            last.put(thread, new Sample(name, nanos));
          }
        }
      }
    }

    private String roleOf(String commandLine) {
      if (commandLine.contains("\0replica\0")) {
        return roles.containsValue("primary") ? "backup" : "primary";
      }
      return commandLine.contains("\0local-hosts\0") ? "hosts" : "command";
    }

    private static String kindOf(String thread) {
      return switch (thread) {
        case "C1 CompilerThre", "C2 CompilerThre" -> thread.substring(0, 2);
        case "primary", "backup" -> "guest";
        case "java" -> "main";
        default -> "other threads";
      };
    }

    Map<String, Double> seconds() {
      Map<String, Double> sums = new TreeMap<>();
      last.values().forEach(it -> sums.merge(it.name, it.nanos / 1e9, Double::sum));
      return sums;
    }
  }
}
