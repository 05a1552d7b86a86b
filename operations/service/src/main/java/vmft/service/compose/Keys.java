package vmft.service.compose;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import vmft.core.Spelling;

/** vmft's answer to each key that the Compose specification has for a service. */
final class Keys {
  /** The sections read these. */
  private static final String HONOURED =
      """
      build cap_add cap_drop command configs container_name cpu_period cpu_quota cpu_shares cpus
      depends_on deploy devices dns dns_opt dns_search domainname entrypoint env_file environment
      expose extends extra_hosts group_add healthcheck hostname image init ipc labels links logging
      mem_limit mem_reservation network_mode networks oom_score_adj pid pids_limit platform ports post_start
      pre_stop privileged profiles pull_policy read_only restart runtime scale secrets security_opt
      shm_size stdin_open stop_grace_period stop_signal sysctls tmpfs tty ulimits user volumes
      volumes_from working_dir\
      """;

  /** The keys that change nothing about a service that runs, in Docker either. */
  private static final String REMARKS = "annotations attach develop label_file";

  private static final Map<String, BiConsumer<String, Value>> ANSWERS = new HashMap<>();

  static {
    answer(HONOURED + " " + REMARKS, (key, value) -> {});
    ignore("mem_swappiness memswap_limit", "the machine has no swap");
    ignore("oom_kill_disable", "cgroup v2 lacks it");
    ignore("cpuset cpu_rt_period cpu_rt_runtime", "the machine has its own processors; see --smp");
    ignore("cpu_count cpu_percent credential_spec isolation", "it is for Windows");
    ignore("blkio_config storage_opt", "the services share the machine's volume");
    ignore(
        "cgroup cgroup_parent userns_mode uts device_cgroup_rules",
        "the machine separates the services from its hosts");
    ignore("mac_address", "only the machine has a network card");
    ignore("external_links", "the machine has only the services of this file");
    ignore("pull_refresh_after", "each 'up' asks the registry");
    refuse("pre_start", "vmft lacks it, but runs a service before others with depends_on");
    refuse("umask", "vmft lacks it, but the command can set it");
    refuse("gpus", "the machine has no device of its hosts");
    refuse("use_api_socket", "the machine has no Docker");
    refuse("models provider", "it needs a plugin of Docker on the host");
  }

  private Keys() {}

  private static void answer(String keys, BiConsumer<String, Value> answer) {
    Stream.of(keys.split("\\s+", -1)).forEach(key -> ANSWERS.put(key, answer));
  }

  private static void ignore(String keys, String why) {
    answer(keys, (key, value) -> value.note("%s has no effect: %s", key, why));
  }

  private static void refuse(String keys, String why) {
    answer(
        keys,
        (key, value) -> {
          if (!(value.isText() && value.text().equals("false"))) {
            value.report("%s; delete this key", why);
          }
        });
  }

  static void check(Value service) {
    service
        .entries()
        .forEach((key, value) -> {
          if (ANSWERS.containsKey(key)) {
            ANSWERS.get(key).accept(key, value);
          } else if (!key.startsWith("x-")) {
            value.report(
                "Compose has no such key.%s",
                Spelling.didYouMean(key, ANSWERS.keySet().stream().sorted().toList()));
          }
        });
    Value deploy = service.get("deploy");
    deploy.withOnly(
        "replicas",
        "resources",
        "restart_policy",
        "labels",
        "mode",
        "endpoint_mode",
        "placement",
        "update_config",
        "rollback_config");
    for (String key : List.of("mode", "endpoint_mode", "placement", "rollback_config")) {
      deploy.get(key).ignore("it is for Swarm");
    }
  }
}
