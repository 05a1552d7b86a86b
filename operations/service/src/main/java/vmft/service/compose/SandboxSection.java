package vmft.service.compose;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.core.Spelling;
import vmft.service.Launch;
import vmft.service.Sandbox;
import vmft.service.Sandbox.Ulimit;
import vmft.service.Sysctls;

/** The keys of a service that give it rights and limits. They all end at the machine. */
final class SandboxSection {
  private static final List<String> CAPABILITIES =
      Stream.of(
              """
              AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF CHECKPOINT_RESTORE CHOWN
              DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID IPC_LOCK IPC_OWNER KILL LEASE LINUX_IMMUTABLE
              MAC_ADMIN MAC_OVERRIDE MKNOD NET_ADMIN NET_BIND_SERVICE NET_BROADCAST NET_RAW PERFMON
              SETFCAP SETGID SETPCAP SETUID SYSLOG SYS_ADMIN SYS_BOOT SYS_CHROOT SYS_MODULE SYS_NICE
              SYS_PACCT SYS_PTRACE SYS_RAWIO SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG WAKE_ALARM\
              """
                  .split("\\s+", -1))
          .map(it -> "CAP_" + it)
          .toList();

  private static final String ALL = "CAP_ALL";
  private static final String ULIMITS =
      "as|core|cpu|data|fsize|locks|memlock|msgqueue|nice|nofile|nproc|rss|rtprio|rttime|sigpending|stack";

  private static final long PERIOD_MICROS = 100_000;

  /** The bounds of Linux for a quota and a period. */
  private static final long MIN_MICROS = 1000;

  private static final long MAX_MICROS = 1_000_000;
  private static final long MAX_SHARES = 1 << 18;
  private static final long MAX_PIDS = 1 << 22;

  private SandboxSection() {}

  /**
   * @param lendsMemory whether another service names this one with {@code ipc}
   */
  static Sandbox read(Value service, boolean lendsMemory) {
    Value runtime = service.get("runtime");
    if (!runtime.textOr("").matches("|runc|crun")) {
      runtime.report(
          "the machine runs its containers with crun, and has no device of its hosts; delete this key");
    }
    boolean privileged = service.get("privileged").flag(false);
    if (privileged) {
      service
          .get("privileged")
          .note("a privileged service has all rights in the machine, but none on its hosts");
    }
    boolean terminal = service.get("tty").flag(false);
    if (terminal) {
      service
          .get("tty")
          .note(Program.named("the input stays open, but is no terminal; ./vmft exec has one"));
    }
    String ipc = service.get("ipc").textOr("");
    if (!ipc.matches("|none|private|shareable|host|service:.+")) {
      service
          .get("ipc")
          .report("expected private, shareable, host or service:NAME, found '%s'", ipc);
    }
    return new Sandbox(
        privileged ? CAPABILITIES : capabilities(service),
        privileged,
        service.get("security_opt").each(SandboxSection::forbidsPrivileges).contains(true),
        service.get("group_add").each(it -> it.checked(() -> Launch.requireUser(it.text()))),
        ulimits(service.get("ulimits")),
        sysctls(service.get("sysctls")),
        cgroup(service),
        service.get("shm_size").bytes(),
        (int) service.get("oom_score_adj").number(-1000, 1000),
        sharesProcesses(service.get("pid")),
        lendsMemory || ipc.matches("host|service:.+"),
        service.get("stdin_open").flag(false) || terminal);
  }

  /**
   * Returns a service's capabilities. As in Docker, one that is both added and dropped stays,
   * unless all are added.
   */
  private static List<String> capabilities(Value service) {
    List<String> added = service.get("cap_add").each(SandboxSection::capability);
    List<String> dropped = service.get("cap_drop").each(SandboxSection::capability);
    Set<String> all =
        new TreeSet<>(
            added.contains(ALL)
                ? CAPABILITIES
                : dropped.contains(ALL) ? List.of() : Sandbox.USUAL.capabilities());
    dropped.forEach(all::remove);
    all.addAll(added.contains(ALL) ? List.of() : added);
    return List.copyOf(all);
  }

  private static String capability(Value item) {
    String name = "CAP_" + item.text().toUpperCase(Locale.ROOT).replaceFirst("^CAP_", "");
    if (!name.equals(ALL) && !CAPABILITIES.contains(name)) {
      throw item.refuse(
          "Linux has no capability %s.%s", item.text(), Spelling.didYouMean(name, CAPABILITIES));
    }
    return name;
  }

  private static boolean forbidsPrivileges(Value option) {
    String text = option.text();
    if (text.matches(
        "(seccomp|apparmor|label|systempaths|credentialspec|writable-cgroups)[:=].*")) {
      option.note(
          "%s has no effect: the machine separates the services from its hosts",
          text.split("[:=]", 2)[0]);
    } else if (!text.matches("no-new-privileges([:=](true|false))?")) {
      throw option.refuse("expected an option such as no-new-privileges:true, found '%s'", text);
    }
    return text.matches("no-new-privileges([:=]true)?");
  }

  private static boolean sharesProcesses(Value pid) {
    String mode = pid.textOr("");
    if (mode.equals("host")) {
      pid.note("the service sees the processes of the machine, not those of its hosts");
    } else if (!mode.isEmpty()) {
      pid.report("vmft supports only host, which shows the processes of all services");
    }
    return mode.equals("host");
  }

  private static Map<String, Ulimit> ulimits(Value section) {
    Map<String, Ulimit> limits = new TreeMap<>(Sandbox.USUAL.ulimits());
    section
        .entries()
        .forEach((name, limit) -> {
          long most = name.equals("nofile") ? Sandbox.MAX_OPEN_FILES : -1;
          long soft =
              ulimit(limit.isText() ? limit : limit.withOnly("soft", "hard").get("soft"), most);
          long hard = ulimit(limit.orKey("hard"), most);
          if (!name.matches(ULIMITS)) {
            limit.report("expected one of %s", ULIMITS.replace("|", ", "));
          } else if (Long.compareUnsigned(soft, hard) > 0) {
            limit.report("expected a soft limit of at most the hard one");
          }
          limits.put("RLIMIT_" + name.toUpperCase(Locale.ROOT), new Ulimit(soft, hard));
        });
    return limits;
  }

  private static long ulimit(Value number, long most) {
    if (number.isMissing()) {
      number.report("expected a number");
    }
    long value = number.number(-1, Long.MAX_VALUE);
    return Long.compareUnsigned(value, most) > 0 ? most : value;
  }

  private static Map<String, String> sysctls(Value section) {
    Map<String, String> sysctls = new TreeMap<>();
    section
        .pairs()
        .forEach((name, value) -> {
          if (!Sysctls.isOfContainer(name)) {
            value.report(
                "%s is no setting of a container, in Docker either; set it for the machine with --sysctl",
                name);
          }
          sysctls.put(name, value.read(Value::text, ""));
        });
    return sysctls;
  }

  private static Map<String, String> cgroup(Value service) {
    Value resources = service.get("deploy").get("resources").withOnly("limits", "reservations");
    Value limits = resources.get("limits").withOnly("cpus", "memory", "pids");
    Value reserved =
        resources.get("reservations").withOnly("cpus", "memory", "devices", "generic_resources");
    for (String key : List.of("devices", "generic_resources")) {
      if (!reserved.get(key).list().isEmpty()) {
        reserved.get(key).report("the machine has no device of its hosts; delete this key");
      }
    }
    if (!reserved.get("cpus").isMissing()) {
      reserved.get("cpus").note("reserved cpus have no effect: they are for Swarm");
    }
    Map<String, Long> numbers =
        Map.of(
            "memory.max", either(limits.get("memory"), service.get("mem_limit")).bytes(),
            "memory.low", either(reserved.get("memory"), service.get("mem_reservation")).bytes(),
            "pids.max",
                Math.min(
                    MAX_PIDS,
                    either(limits.get("pids"), service.get("pids_limit"))
                        .number(-1, Long.MAX_VALUE)),
            "cpu.weight", weight(service.get("cpu_shares").number(0, MAX_SHARES)));
    Map<String, String> files = new TreeMap<>();
    numbers.forEach((file, number) ->
        files.compute(file, (key, none) -> number > 0 ? number.toString() : null));
    long given = service.get("cpu_period").number(0, MAX_MICROS);
    long period = given == 0 ? PERIOD_MICROS : Math.max(MIN_MICROS, given);
    long quota =
        either(limits.get("cpus"), service.get("cpus"))
            .map(it -> Math.round(processors(it) * period))
            .orElseGet(() -> service.get("cpu_quota").number(-1, Integer.MAX_VALUE));
    if (quota > 0) {
      files.put("cpu.max", Math.max(MIN_MICROS, quota) + " " + period);
    }
    return files;
  }

  private static Value either(Value first, Value second) {
    return first.isMissing() ? second : first;
  }

  /** The usual 1024 shares are the usual weight of 100. */
  private static long weight(long shares) {
    return shares == 0 ? 0 : Math.max(1, Math.min(10_000, shares * 100 / 1024));
  }

  private static double processors(Value cpus) {
    if (!cpus.spelling().matches("\\d{1,4}(\\.\\d{0,9})?|\\.\\d{1,9}")) {
      cpus.report("expected a number such as 0.5, found '%s'", cpus.spelling());
      return 0;
    }
    return Double.parseDouble(cpus.spelling());
  }
}
