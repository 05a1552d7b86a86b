package vmft.service.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.core.VmftException;
import vmft.service.Application;
import vmft.service.Lifecycle;
import vmft.service.Mount;
import vmft.service.Processor;
import vmft.service.Sandbox;
import vmft.service.Service;

/** The keys beyond the usual ones, and projects of several files. */
final class KeysTest {
  /** The properties of a service in the schema of the Compose specification. */
  private static final String SPECIFIED =
      """
      annotations attach blkio_config build cap_add cap_drop cgroup cgroup_parent command configs
      container_name cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime
      cpu_shares cpus cpuset credential_spec depends_on deploy develop device_cgroup_rules devices
      dns dns_opt dns_search domainname entrypoint env_file environment expose extends
      external_links extra_hosts gpus group_add healthcheck hostname image init ipc isolation
      label_file labels links logging mac_address mem_limit mem_reservation mem_swappiness
      memswap_limit models network_mode networks oom_kill_disable oom_score_adj pid pids_limit
      platform ports post_start pre_stop privileged profiles provider pull_policy pull_refresh_after
      read_only restart runtime scale secrets security_opt shm_size stdin_open stop_grace_period
      stop_signal storage_opt sysctls tmpfs tty ulimits use_api_socket user userns_mode uts volumes
      volumes_from working_dir\
      """;

  @TempDir Path folder;
  private final List<String> notes = new ArrayList<>();

  private Path write(String name, String text) throws IOException {
    Files.createDirectories(folder.resolve(name).getParent());
    return Files.writeString(folder.resolve(name), text);
  }

  private Application read(String text, String... profiles) throws IOException {
    return ComposeFile.read(
        new ComposeFile.Selection(
            List.of(write("compose.yaml", text)), List.of(), List.of(profiles)),
        Map.of("KEY", "hunter2"),
        notes::add);
  }

  private static String web(String keys) {
    return "services:\n  web:\n    image: ./web\n" + keys.indent(4);
  }

  private Service service(String keys) throws IOException {
    return read(web(keys)).service("web");
  }

  @Test
  void everyKeyOfTheSpecificationHasAnAnswer() {
    String keys = String.join(":\n", SPECIFIED.replace(" image ", " ").split("\\s+", -1)) + ":";

    assertThatThrownBy(() -> read(web(keys))).isInstanceOf(VmftException.class);
    assertThat(
            notes.stream()
                .filter(it -> !it.contains(" has no effect: "))
                .map(it -> it.split(": ", -1)[1]))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of("gpus", "models", "provider", "use_api_socket")
                .map(it -> "services.web." + it)
                .toList());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "logging: {driver: journald}",
        "platform: linux/arm64",
        "pull_policy: never",
        "memswap_limit: 1g",
        "security_opt: [seccomp:unconfined]",
        "deploy: {placement: {}}",
        "ports: [80]"
      })
  void keyThatCannotMatterGetsOneLine(String key) throws IOException {
    Application plain = read(web(""));

    assertThat(read(web(key))).isEqualTo(plain);
    assertThat(notes).singleElement().asString().contains(":4: services.web.");
  }

  @Test
  void honoursTheRoomForLogsAndTheHookForArchives() throws IOException {
    Service service =
        service(
            """
            logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}
            x-pre_archive: [{command: pg_dumpall, user: postgres}]
            """);

    assertThat(service.lifecycle().logBytes()).isEqualTo(30 << 20);
    assertThat(service.lifecycle().beforeArchive())
        .map(it -> it.command().getFirst())
        .containsExactly("pg_dumpall");
    assertThat(notes).isEmpty();
  }

  @Test
  void honoursRightsAndLimits() throws IOException {
    String keys =
        """
        cap_drop: [ALL]
        cap_add: [net_admin, CAP_CHOWN]
        security_opt: [no-new-privileges:true]
        group_add: [mail, 5]
        ulimits: {nofile: -1, memlock: {soft: 1, hard: -1}}
        sysctls: [net.core.somaxconn=1024]
        shm_size: 1.5g
        oom_score_adj: -5
        cpu_shares: 512
        pids_limit: 9
        mem_reservation: 1k
        deploy: {resources: {limits: {cpus: 0.50, memory: 64M}}}
        stdin_open: true
        """;

    assertThat(service(keys).sandbox())
        .isEqualTo(
            new Sandbox(
                List.of("CAP_CHOWN", "CAP_NET_ADMIN"),
                false,
                true,
                List.of("mail", "5"),
                Map.of(
                    "RLIMIT_NOFILE",
                    new Sandbox.Ulimit(1 << 20, 1 << 20),
                    "RLIMIT_MEMLOCK",
                    new Sandbox.Ulimit(1, -1)),
                Map.of("net.core.somaxconn", "1024"),
                Map.of(
                    "cpu.max",
                    "50000 100000",
                    "cpu.weight",
                    "50",
                    "memory.low",
                    "1024",
                    "memory.max",
                    "67108864",
                    "pids.max",
                    "9"),
                3L << 29,
                -5,
                false,
                false,
                true));
    assertThat(service("cap_add: [ALL]\ncap_drop: [KILL]").sandbox().capabilities())
        .contains("CAP_SYS_ADMIN")
        .doesNotContain("CAP_KILL");
  }

  @Test
  void userWithoutItsVariablesIsRoot() throws IOException {
    assertThat(service("user: ':'").launch().user()).contains("0");
    assertThat(service("user: '5:'").launch().user()).contains("5");
  }

  @Test
  void portOnTwoAddressesIsPublishedOnBoth() throws IOException {
    assertThat(
            read(web(
                    "ports: ['[::]:80:80', 80:80, 127.0.0.1:53:54, '[fd00::1]:53:54', 127.0.0.2:80:80, '[::1]:1-5:22']"))
                .ports())
        .map(Application.Port::publication)
        .containsExactly(
            "80:80/tcp", "127.0.0.1:53:53/tcp", "[fd00::1]:53:53/tcp", "127.0.0.1:1:1/tcp");
    assertThat(notes).anyMatch(it -> it.contains("only 80:80/tcp is published"));
  }

  @Test
  void secretsAndConfigsComeFromVariablesAndTexts() throws IOException {
    Application application =
        read(
            web("secrets: [{source: key, uid: '70', mode: 0400}]\nconfigs: [site]")
                + "secrets: {key: {environment: KEY}}\nconfigs: {site: {content: a=$KEY}}");

    assertThat(application.service("web").mounts())
        .containsExactly(
            new Mount.Text("/run/secrets/key", "hunter2", "70:0", "0400"),
            new Mount.Text("/site", "a=hunter2", "0:0", "0444"));
    assertThat(application.toString()).doesNotContain("hunter2");
  }

  @Test
  void profilesAndReplicasChooseTheServices() throws IOException {
    String file =
        web(
                "deploy: {replicas: 2, restart_policy: {condition: on-failure, max_attempts: 3}}\ndepends_on: {debug: {required: false}}")
            + "  debug: {image: ./a, profiles: [tools]}\n  off: {image: ./a, scale: 0, gpus: all}";

    assertThat(read(file).services()).map(Service::name).containsExactly("web", "web-2");
    assertThat(read(file).service("web-2").networking().networks())
        .containsExactly(entry("default", List.of("web-2", "web")));
    assertThat(read(file).service("web").lifecycle())
        .extracting(Lifecycle::restart, Lifecycle::maxRestarts)
        .containsExactly(Lifecycle.Restart.ON_FAILURE, 3);
    assertThat(read(file, "tools").services())
        .map(Service::name)
        .containsExactly("debug", "web", "web-2");
    assertThatThrownBy(() -> read(file, "tool")).hasMessageContaining("Did you mean tools?");
    assertThatThrownBy(() -> read(file.replace("false", "true"))).hasMessageContaining("--profile");
  }

  @Test
  void laterFileChangesTheEarlierOne() throws IOException {
    Path first =
        write(
            "a.yaml",
            web(
                "command: [a, b]\nenvironment: [A=1, B=1, C=$$1]\nports: [1:1]\ndns: 192.0.2.1\nuser: a\nvolumes: [./a:/a, ./b:/b]"));
    Path second =
        write(
            "other/b.yaml",
            "services:\n  web: {command: [c], environment: {A: $OWN, B: !reset null}, ports: !override [2:2], dns: [192.0.2.2], user: !reset null, volumes: [./c:/a]}");
    write(".env", "OWN=unread");
    Application application =
        ComposeFile.read(
            new ComposeFile.Selection(
                List.of(first, second), List.of(write("own.env", "OWN=2")), List.of()),
            Map.of(),
            notes::add);
    Service web = application.service("web");

    assertThat(web.launch().command()).contains(List.of("c"));
    assertThat(web.launch().environment()).isEqualTo(Map.of("A", "2", "C", "$1"));
    assertThat(web.launch().user()).isEmpty();
    assertThat(web.networking().resolver())
        .containsExactly("nameserver 192.0.2.1", "nameserver 192.0.2.2");
    assertThat(application.ports()).map(Application.Port::published).containsExactly(2);
    assertThat(application.binds())
        .map(Mount.Bind::place)
        .containsExactly("project/c", "project/b");
  }

  @Test
  void pathsOfIncludedAndExtendedFilesStartAtTheirFolders() throws IOException {
    write("db/compose.yaml", "services: {db: {image: ./db, volumes: [./data:/data], user: $WHO}}");
    write("db/.env", "WHO=postgres");
    write(
        "base/common.yaml",
        "services: {low: {user: low, volumes: [./logs:/logs]}, high: {extends: low, init: true}}");
    Application application =
        read(
            "include: [db/compose.yaml]\n"
                + web("extends: {file: base/common.yaml, service: high}\nuser: own"));

    assertThat(application.binds())
        .map(Mount.Bind::place)
        .containsExactly("project/db/data", "project/base/logs");
    assertThat(application.services())
        .map(it -> it.launch().user().orElseThrow())
        .containsExactly("postgres", "own");
    assertThat(application.service("web").launch().init()).isTrue();
    assertThatThrownBy(() -> read("include: [compose.yaml]")).hasMessageContaining("circle");
  }

  @Test
  void buildIsForAmd64IfTheServiceOrItsDockerfileSaysSo() throws IOException {
    write("Dockerfile", "FROM base");
    write("pc/Dockerfile", "ARG A\nFROM --platform=linux/amd64 base");

    assertThat(
            read("services: {a: {build: .}, b: {build: ., platform: linux/amd64}, c: {build: pc}}")
                .services())
        .map(it -> it.source().platform().orElse(null))
        .containsExactly(null, Processor.AMD64, Processor.AMD64);
  }

  @Test
  void buildNamesItsFileAndArguments() throws IOException {
    Path file = write("app/Other", "");
    Application application =
        read(
            web("build: {context: app, dockerfile: Other, args: [KEY, UNSET, A=1], target: small}")
                + "  job: {image: ./web}");
    Service.Build build = (Service.Build) application.service("web").source();

    assertThat(build.context()).isEqualTo(folder.resolve("app").toString());
    assertThat(build.options())
        .containsExactly(
            "--file=" + file, "--build-arg=A=1", "--build-arg=KEY=hunter2", "--target=small");
    assertThat(application.service("job").source()).isEqualTo(build);
  }
}
