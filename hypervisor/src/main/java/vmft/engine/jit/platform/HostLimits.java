package vmft.engine.jit.platform;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.engine.EngineUnavailableException;

/** What Linux lets this process use, so that a message can name the limit. For any thread. */
public final class HostLimits {
  private static final long NONE = Long.MAX_VALUE;

  /** The JVM cannot survive a refusal, so machines leave it this much. */
  private static final long RESERVE = 64 << 20;

  /** Typical of the JVM and the engine with a Linux guest. */
  private static final long OVERHEAD = 192 << 20;

  /** All windows together, with as much to spare. */
  private static final long WINDOW_ADDRESSES = 34L << 40;

  private static final String STRICT = "strict overcommit (vm.overcommit_memory=2)";

  public static final HostLimits HERE = new HostLimits(Path.of("/"));

  private final Path root;
  private final long addresses;
  private final long data;
  private final boolean strict;
  private final Cgroup cgroup;
  private final long earlierKills;
  private Optional<String> warned = Optional.empty();

  /**
   * @param events the file that counts the processes which Linux has killed at the limit
   * @param statistics the file that says how much is in use
   */
  private record Cgroup(long limit, String events, String statistics) {}

  /**
   * @param root has the folders proc and sys
   */
  HostLimits(Path root) {
    this.root = root;
    List<String> limits = lines("proc/self/limits");
    addresses = number(limits, "Max address space");
    data = number(limits, "Max data size");
    strict = number(lines("proc/sys/vm/overcommit_memory"), "") == 2;
    cgroup = tightestCgroup();
    earlierKills = kills();
  }

  /**
   * Returns the cgroup with the lowest limit among the process's group and those above it, in
   * cgroup v1 or v2.
   */
  private Cgroup tightestCgroup() {
    Cgroup tightest = new Cgroup(NONE, null, null);
    for (String line : lines("proc/self/cgroup")) {
      String[] fields = line.split(":", 3);
      boolean unified = fields[1].isEmpty();
      if (unified || fields[1].equals("memory")) {
        String mount = "sys/fs/cgroup/" + fields[1];
        for (String group = fields[2]; ; group = group.substring(0, group.lastIndexOf('/'))) {
          String file = mount + group + (unified ? "/memory.max" : "/memory.limit_in_bytes");
          long limit = number(lines(file), "");
          if (limit < Math.min(tightest.limit, 1L << 62)) { // v1 has no word for "unlimited"
            // v1 counts a kill only in the group of the killed process.
            String events = unified ? group + "/memory.events" : fields[2] + "/memory.oom_control";
            tightest = new Cgroup(limit, mount + events, mount + group + "/memory.stat");
          }
          if (!group.contains("/")) {
            break;
          }
        }
      }
    }
    return tightest;
  }

  private long kills() {
    long kills = cgroup.limit == NONE ? NONE : number(lines(cgroup.events), "oom_kill ");
    return kills == NONE ? 0 : kills;
  }

  /**
   * The bytes that the cgroup's limit leaves, with its page cache; the largest number without a
   * limit.
   */
  public long cgroupRoom() {
    if (cgroup.limit == NONE) {
      return NONE;
    }
    List<String> used = lines(cgroup.statistics);
    Stream<String> labels =
        number(used, "anon ") == NONE
            ? Stream.of("total_rss ", "total_shmem ")
            : Stream.of("anon ", "shmem ");
    return cgroup.limit - labels.mapToLong(it -> number(used, it)).filter(it -> it != NONE).sum();
  }

  /** Returns the most mappings that the whole process may have. */
  public long mappings() {
    long allowed = number(lines("proc/sys/vm/max_map_count"), "");
    return allowed == NONE ? 65_530 : allowed; // Linux's default
  }

  /**
   * The limit that rules windows out, if any. Under strict overcommit, Linux charges a page of RAM
   * in a file only when the guest touches it, and answers with SIGBUS if there is none.
   */
  public Optional<String> againstWindows() {
    return addresses < WINDOW_ADDRESSES
        ? Optional.of("'ulimit -v'")
        : strict ? Optional.of(STRICT) : Optional.empty();
  }

  /** Why Linux has refused huge pages for a file in memory; it continues "because of". */
  public String againstHugePages() {
    if (number(lines("proc/self/status"), "THP_enabled:") == 0) {
      return "the process that has started vmft, which has turned huge pages off (PR_SET_THP_DISABLE)";
    }
    String setting = "sys/kernel/mm/transparent_hugepage/shmem_enabled";
    if (String.join("", lines(setting)).contains("[deny]")) {
      return "'deny' in /%s; as root, write 'never' there".formatted(setting);
    }
    return "the host's kernel, which has to be Linux 6.1 or later, with huge pages for files in memory";
  }

  /**
   * @param writable whether the memory is private and writable, and not only addresses
   * @throws EngineUnavailableException if a mapping of this size would leave the JVM too little
   */
  void requireRoom(long bytes, boolean writable) {
    if (addresses != NONE) {
      require(bytes, addresses - kibibytes("proc/self/status", "VmSize:"), "'ulimit -v'");
    }
    if (writable && data != NONE) {
      require(bytes, data - kibibytes("proc/self/status", "VmData:"), "'ulimit -d'");
    }
    if (writable && strict) {
      long committed = kibibytes("proc/meminfo", "Committed_AS:");
      require(bytes, kibibytes("proc/meminfo", "CommitLimit:") - committed, STRICT);
    }
  }

  private static void require(long bytes, long left, String limit) {
    if (bytes > left - RESERVE) {
      throw new EngineUnavailableException(
          "the machine needs %d MiB more, but %s leaves %d MiB; raise that limit, or give the machine less memory"
              .formatted(((bytes - 1) >> 20) + 1, limit, Math.max(0, left - RESERVE) >> 20));
    }
  }

  /**
   * Logs a warning, once for the process, if the machine may outgrow the cgroup. A cgroup refuses
   * nothing: Linux kills the process later. Most guests leave RAM unused.
   */
  public synchronized void warnAbout(long ramBytes) {
    if (warned.isEmpty() && ramBytes + OVERHEAD > cgroup.limit) {
      warned =
          Optional.of(
              "the cgroup's memory limit is %d MiB, and this machine may need %d MiB. Linux kills vmft at the limit; raise it, or give the machine less memory"
                  .formatted(cgroup.limit >> 20, (ramBytes + OVERHEAD) >> 20));
      System.getLogger(HostLimits.class.getName()).log(System.Logger.Level.WARNING, warned.get());
    }
  }

  /** Whether the cgroup has killed other processes since this one began, or may kill this one. */
  public synchronized Optional<String> cgroupWarning() {
    return kills() <= earlierKills
        ? warned
        : Optional.of(
            "Linux has killed a process at the cgroup's memory limit of %d MiB; raise it, or give the machine less memory"
                .formatted(cgroup.limit >> 20));
  }

  /** One line for memory or a thread that was refused, with the limits that are set. */
  public String explain(String refusal) {
    List<String> set = new ArrayList<>();
    if (addresses != NONE) {
      set.add("'ulimit -v' (%d MiB)".formatted(addresses >> 20));
    }
    if (data != NONE) {
      set.add("'ulimit -d' (%d MiB)".formatted(data >> 20));
    }
    if (cgroup.limit != NONE) {
      set.add("the cgroup's memory limit (%d MiB)".formatted(cgroup.limit >> 20));
    }
    if (strict) {
      set.add("the limit of " + STRICT);
    }
    return "out of memory (%s); give the machine less memory, or raise %s"
        .formatted(
            refusal,
            set.isEmpty()
                ? "Java's -Xmx, 'ulimit -u' or vm.max_map_count"
                : String.join(" or ", set));
  }

  private long kibibytes(String file, String label) {
    return number(lines(file), label) << 10;
  }

  /** Returns the lines of a file, or none if it cannot be read. */
  private List<String> lines(String file) {
    try {
      return Files.readAllLines(root.resolve(file), ISO_8859_1);
    } catch (IOException e) {
      return List.of();
    }
  }

  /** The number after a label; {@link #NONE} for a word such as "unlimited". */
  private static long number(List<String> lines, String label) {
    for (String line : lines) {
      if (line.startsWith(label)) {
        try {
          return Long.parseLong(line.substring(label.length()).strip().split(" ", 2)[0]);
        } catch (NumberFormatException e) {
          break;
        }
      }
    }
    return NONE;
  }
}
