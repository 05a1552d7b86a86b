package vmft.engine.jit.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostLimitsTest {
  private static final long MIB = 1 << 20;

  @TempDir Path root;

  private void write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text + "\n");
  }

  /** Each limit is 1 GiB, of which half is used. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1073741824 | unlimited  | 0 | ulimit -v",
        "unlimited  | 1073741824 | 0 | ulimit -d",
        "unlimited  | unlimited  | 2 | vm.overcommit_memory=2"
      })
  void refusalNamesTheLimitAndLeavesTheJvmRoom(String addresses, String data, int mode, String name)
      throws IOException {
    write(
        "proc/self/limits",
        "Max data size             %s   unlimited   bytes%nMax address space         %s   unlimited   bytes"
            .formatted(data, addresses));
    write("proc/self/status", "VmSize:\t  524288 kB\nVmData:\t  524288 kB");
    write("proc/sys/vm/overcommit_memory", "" + mode);
    write("proc/meminfo", "CommitLimit:     1048576 kB\nCommitted_AS:     524288 kB");
    HostLimits limits = new HostLimits(root);

    limits.requireRoom(448 * MIB, true);
    assertThatThrownBy(() -> limits.requireRoom(449 * MIB, true))
        .hasMessageContainingAll("needs 449 MiB more", name, "leaves 448 MiB");
    assertThat(limits.explain("no thread")).contains("no thread", name);
    assertThat(limits.againstWindows().isPresent()).isEqualTo(data.equals("unlimited"));
  }

  @ParameterizedTest
  @CsvSource({
    "0::/a/b, a/memory.max, a/b/memory.max, max, a/memory.events",
    "0::/, memory.max, other, max, memory.events",
    "4:memory:/a/b, memory/a/memory.limit_in_bytes, memory/memory.limit_in_bytes, 9223372036854771712, memory/a/b/memory.oom_control"
  })
  void smallCgroupGetsWarningAndItsKillsAreNamed(
      String group, String limited, String unlimited, String none, String events)
      throws IOException {
    write("proc/self/cgroup", "1:cpu:/\n" + group);
    write("sys/fs/cgroup/" + unlimited, none);
    HostLimits free = new HostLimits(root);
    free.warnAbout(4096 * MIB);
    assertThat(free.cgroupWarning()).isEmpty();

    write("sys/fs/cgroup/" + limited, "" + 512 * MIB);
    write("sys/fs/cgroup/" + events, "oom_kill_disable 0\noom_kill 3");
    HostLimits limits = new HostLimits(root);
    limits.warnAbout(256 * MIB);
    assertThat(limits.cgroupWarning()).isEmpty();
    limits.warnAbout(512 * MIB);
    assertThat(limits.cgroupWarning().orElseThrow()).contains("memory limit is 512 MiB");
    write("sys/fs/cgroup/" + events, "oom_kill_disable 0\noom_kill 4");
    assertThat(limits.cgroupWarning().orElseThrow()).contains("has killed", "512 MiB");
    assertThat(limits.explain("Java heap space")).contains("cgroup's memory limit (512 MiB)");
  }

  @ParameterizedTest
  @CsvSource({
    "0::/a, a, memory.max, anon, shmem",
    "4:memory:/a, memory/a, memory.limit_in_bytes, total_rss, total_shmem"
  })
  void roomInACgroupCountsRamOfGuestsButNoPageCache(
      String group, String folder, String limit, String heap, String ram) throws IOException {
    write("proc/self/cgroup", group);
    assertThat(new HostLimits(root).cgroupRoom()).isEqualTo(Long.MAX_VALUE);

    write("sys/fs/cgroup/" + folder + "/" + limit, "1000");
    write(
        "sys/fs/cgroup/" + folder + "/memory.stat",
        "file 600%n%s 100%n%s 200".formatted(heap, ram));
    assertThat(new HostLimits(root).cgroupRoom()).isEqualTo(700);
  }
}
