package vmft.service;

import java.util.Map;

/** Settings of the machine's kernel; see {@code guest-images/runtime/sysctls}. */
public final class Sysctls {
  /** Redis and Valkey ask for the first. Elasticsearch needs the second, which is Debian 13's. */
  public static final Map<String, String> USUAL =
      Map.of("vm.overcommit_memory", "1", "vm.max_map_count", "1048576");

  private Sysctls() {}

  /** Whether Linux keeps this setting for each IPC namespace. */
  public static boolean isOfIpc(String name) {
    return name.matches(
        "fs\\.mqueue(\\.[\\w-]+){1,8}|kernel\\.(msg(max|mnb|mni)|sem|shm(all|max|mni|_rmid_forced))");
  }

  /** Whether a container can have a value of its own. */
  public static boolean isOfContainer(String name) {
    return isOfIpc(name) || name.matches("net(\\.[\\w-]+){1,8}");
  }

  /**
   * Parses {@code NAME=VALUE}, with or without the blanks of {@code sysctl.conf}.
   *
   * @throws IllegalArgumentException with one line
   */
  public static Map.Entry<String, String> parse(String text) {
    String[] pair = text.strip().split(" *= *", 2);
    if (pair.length < 2
        || !pair[0].matches("(abi|debug|dev|fs|kernel|net|user|vm)(\\.[\\w-]{1,64}){1,8}")
        || !pair[1].matches("[ -~]{1,1000}")) {
      throw new IllegalArgumentException(
          "expected NAME=VALUE, such as vm.swappiness=10, found '%s'"
              .formatted(Names.printable(text)));
    }
    return Map.entry(pair[0], pair[1]);
  }
}
