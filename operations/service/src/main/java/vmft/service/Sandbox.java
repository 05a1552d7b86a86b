package vmft.service;

import java.util.List;
import java.util.Map;

/**
 * What a service's container may do and use.
 *
 * @param capabilities such as {@code CAP_CHOWN}
 * @param privileged whether it may write to all of {@code /sys} and {@code /proc}
 * @param groups further ones of its user, as names or numbers
 * @param ulimits by names such as {@code RLIMIT_NOFILE}
 * @param cgroup the content of files such as {@code memory.max}
 * @param shmBytes 0 for half of the machine's memory
 * @param sharesProcesses whether it sees all processes of the machine
 * @param sharesMemory whether it has the machine's IPC namespace and {@code /dev/shm}
 * @param openInput whether its input waits instead of ending
 */
public record Sandbox(
    List<String> capabilities,
    boolean privileged,
    boolean noNewPrivileges,
    List<String> groups,
    Map<String, Ulimit> ulimits,
    Map<String, String> sysctls,
    Map<String, String> cgroup,
    long shmBytes,
    int oomScore,
    boolean sharesProcesses,
    boolean sharesMemory,
    boolean openInput) {
  /** The most that Linux allows. */
  public static final long MAX_OPEN_FILES = 1 << 20;

  /**
   * The default sandbox, with Docker's capabilities except MKNOD. sshd needs AUDIT_WRITE to give a
   * client a terminal.
   */
  public static final Sandbox USUAL =
      new Sandbox(
          List.of(
              "CAP_AUDIT_WRITE",
              "CAP_CHOWN",
              "CAP_DAC_OVERRIDE",
              "CAP_FOWNER",
              "CAP_FSETID",
              "CAP_KILL",
              "CAP_NET_BIND_SERVICE",
              "CAP_NET_RAW",
              "CAP_SETFCAP",
              "CAP_SETGID",
              "CAP_SETPCAP",
              "CAP_SETUID",
              "CAP_SYS_CHROOT"),
          false,
          false,
          List.of(),
          Map.of("RLIMIT_NOFILE", new Ulimit(1 << 16, MAX_OPEN_FILES)),
          Map.of(),
          Map.of(),
          0,
          0,
          false,
          false,
          false);

  /** Both numbers are unsigned, so -1 means no limit. */
  public record Ulimit(long soft, long hard) {}
}
