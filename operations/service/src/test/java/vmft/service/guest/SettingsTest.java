package vmft.service.guest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import vmft.core.VmftException;
import vmft.json.Json;
import vmft.service.Application;
import vmft.service.HealthCheck;
import vmft.service.Names;
import vmft.service.Processor;
import vmft.service.Service;
import vmft.service.compose.ComposeFile;
import vmft.service.image.Image;
import vmft.service.image.Layer;

/** What the guest's scripts get to read. A real shell runs the settings. */
final class SettingsTest {
  private static final Image.Config BARE = Image.Config.withEnvironment(List.of());
  private static final Image.Config FULL =
      new Image.Config(
          List.of("start"),
          List.of("serve"),
          List.of("A=image", "B=image"),
          Optional.of("70"),
          Optional.of("/srv"),
          List.of("/data"),
          Optional.of("SIGINT"),
          new HealthCheck(
              List.of("CMD", "ready"),
              Duration.ofSeconds(2),
              Duration.ZERO,
              Duration.ZERO,
              Duration.ZERO,
              4));

  @TempDir Path folder;

  private Map<String, String> files(String compose, Image.Config config) throws IOException {
    Application application =
        ComposeFile.read(
            Files.writeString(folder.resolve("compose.yaml"), compose), Map.of(), line -> {});
    List<Layer> layers =
        List.of("low", "middle", "low").stream().map(it -> new Layer(it, folder)).toList();
    Map<String, Image> images = new HashMap<>();
    for (Service service : application.services()) {
      images.put(service.name(), new Image("digest", Processor.RISCV64, layers, config));
    }
    return files(application, images, Map.of());
  }

  /** Parts get numbers in place of their keys. */
  private static Map<String, String> files(
      Application application, Map<String, Image> images, Map<String, Integer> numbers) {
    Parts parts = new Parts(Map.of(), _ -> true, _ -> {});
    Map<String, String> files =
        new Settings("shop", Processor.RISCV64, application, images, parts, numbers).files();
    int number = 0;
    for (String key : parts.keys()) {
      String name = Integer.toString(number++);
      files.replaceAll((path, text) -> text.replace(key, name));
    }
    return files;
  }

  private Map<String, String> web(String keys) throws IOException {
    return files("services:\n  web:\n    image: ./web\n" + keys.indent(4), FULL);
  }

  private static JsonNode process(Map<String, String> files) {
    return Json.read("{" + files.get("web/process") + "}", JsonNode.class).orElseThrow();
  }

  /** The values of some keys for the supervisor. */
  private static String plan(Map<String, String> files, String keys) {
    return Stream.of(files.get("web/plan").split("\0"))
        .map(it -> it.split("=", 2))
        .filter(it -> it[0].matches(keys))
        .map(it -> "[" + it[1] + "]")
        .collect(Collectors.joining());
  }

  /** Runs a line after the settings. What they call prints its arguments. */
  private String shell(String settings, String line) throws Exception {
    String script =
        """
        show() { printf '[%s]' "$@"; }
        volume() { show volume "$@"; }
        bound() { show bound "$@"; }
        forward() { show "$@"; }
        import() { show "$@"; echo; }
        in_memory() { show in_memory "$@"; }
        """;
    Path file = Files.writeString(folder.resolve("script"), script + settings + line);
    Process shell = new ProcessBuilder("sh", file.toString()).redirectErrorStream(true).start();
    return new String(shell.getInputStream().readAllBytes(), UTF_8);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          user: a         | start serve
          command: own    | start own
          command: []     | start
          entrypoint: own | own
          init: true      | /dev/init -- start serve
          """)
  void entrypointAndCommandCombineAsInDocker(String key, String arguments) throws IOException {
    assertThat(process(web(key)).path("args"))
        .extracting(JsonNode::asString)
        .containsExactly(arguments.split(" ", -1));
  }

  @Test
  void refusesAServiceWithoutACommand() throws IOException {
    assertThatThrownBy(() -> web("entrypoint: ''"))
        .isInstanceOf(VmftException.class)
        .hasMessageContaining(":3: services.web.image: the image has no command");
    assertThat(process(web("entrypoint: ['']\ncommand: own")).path("args"))
        .hasToString("[\"own\"]");
    assertThat(process(web("entrypoint: ''\ncommand: own")).path("args")).hasToString("[\"own\"]");
  }

  @Test
  void serviceWinsOverItsImage() throws Exception {
    String line = "show $user $folder";
    Map<String, String> own =
        web(
            """
            user: anna
            working_dir: /app
            stop_signal: SIGQUIT
            environment: [B=own, PATH=/own]
            healthcheck: {interval: 500ms}
            """);

    assertThat(shell(web("").get("web/settings"), line)).isEqualTo("[70][/srv]");
    assertThat(plan(web(""), "stop_signal|retries|interval|check"))
        .isEqualTo("[2][4][2000][ready]");
    assertThat(shell(own.get("web/settings"), line)).isEqualTo("[anna][/app]");
    assertThat(plan(own, "stop_signal|retries|interval|check")).isEqualTo("[3][4][500][ready]");
    assertThat(process(own).path("env"))
        .hasToString("[\"A=image\",\"B=own\",\"HOSTNAME=web\",\"PATH=/own\"]");
    assertThat(plan(web("healthcheck: {disable: true}"), "check")).isEmpty();
  }

  @Test
  void textsPassTheShellAndJsonUnchanged() throws Exception {
    String text = "it's \"$(echo a)\" `echo b` \\ * é\n}'";
    String written = Json.line(text.replace("$", "$$"));
    Map<String, String> files =
        web("environment: {A: %s}\ncommand: [%1$s]\nhealthcheck: {test: %1$s}".formatted(written));

    assertThat(process(files).at("/args/1").asString()).isEqualTo(text);
    assertThat(
            plan(files, "check") + shell(files.get("web/settings"), "eval \"show $environment\""))
        .startsWith("[/bin/sh][-c][%s][--env=A=%1$s]".formatted(text));
  }

  @Test
  void layerThatRepeatsIsMountedOnlyAtItsHighestPlace() throws Exception {
    assertThat(shell(web("").get("web/settings"), "show $layers")).isEqualTo("[/parts/0:/parts/1]");
  }

  @Test
  void volumeOfTheImageGivesWayToAMount() throws Exception {
    assertThat(shell(web("").get("web/settings"), "add_mounts"))
        .isEqualTo("[volume][/data][rw][web%data][copy]");
    assertThat(shell(web("tmpfs: /data").get("web/settings"), "add_mounts"))
        .startsWith("[in_memory][/data]")
        .doesNotContain("volume");
  }

  @Test
  void folderAndAPartOfItShareOneCopy() throws Exception {
    Files.createDirectories(folder.resolve("site/static"));
    Map<String, String> files = web("volumes: [./site:/data, './site/static:/www:ro']");

    assertThat(shell(files.get("web/settings"), "add_mounts"))
        .isEqualTo(
            "[bound][/data][rw][project/site][/parts/2/content][bound][/www][ro][project/site/static][/parts/2/content/static]");
  }

  @Test
  void writableFoldersAreImportedFirstAndKnowTheirOldOverlays() throws Exception {
    Files.createDirectories(folder.resolve("data/db"));
    Files.createFile(folder.resolve("key"));
    Map<String, String> files =
        web("volumes: [./key:/key, './data:/all:ro', ./data/db:/db, ./new:/new]");

    assertThat(shell(files.get(".machine"), "import_all").replaceAll("\\[/parts/.*?]", "").lines())
        .containsExactly(
            "[project/new][./new][rw][missing][file%new/files/content]",
            "[project/data/db][./data/db][rw][present][file%data/files/content/db][file%data%db/files/content]",
            "[project/key][./key][rw][present][file%key/files/content]",
            "[project/data][./data][ro][present][file%data/files/content]");
  }

  @Test
  void changedSettingsGiveANewContainer() throws Exception {
    List<String> versions = new ArrayList<>();
    for (String keys :
        List.of(
            "", "environment: [A=1]", "command: a", "user: a", "volumes: [/a]", "ports: [1:1]")) {
      versions.add(shell(web(keys).get("web/settings"), "show $version"));
    }

    assertThat(versions).doesNotHaveDuplicates();
    // Another result would replace the containers of users.
    assertThat(shell(web("restart: always").get("web/settings"), "show $version"))
        .isEqualTo(versions.get(0))
        .isEqualTo("[" + Names.digest("{\"environment\":{},\"mounts\":[],\"ports\":[]}") + "]");
  }

  @Test
  void onlyWhatAContainerCannotFollowChangesItsDigest() throws Exception {
    String compose =
        """
        services:
          db: {image: ./a, environment: [A=%s]}
          idle: {image: ./a, depends_on: [db], volumes: ["./cert:/cert:ro"]}
          web: {image: ./a, depends_on: {db: {condition: service_started, restart: true}}}
          zoo: {image: ./a, secrets: [key]}
        secrets: {key: {file: ./key}}
        """;
    Files.writeString(folder.resolve("cert"), "one");
    Files.writeString(folder.resolve("key"), "one");
    Version first = version(compose.formatted(1));

    assertThat(changed(first, version(compose.formatted(2)))).containsExactly("db", "web");
    Files.writeString(folder.resolve("cert"), "two");
    assertThat(changed(first, version(compose.formatted(1)))).isEmpty();
    Files.writeString(folder.resolve("key"), "two");
    assertThat(changed(first, version(compose.formatted(1)))).containsExactly("zoo");
  }

  private Version version(String compose) throws IOException {
    return new Version(null, files(compose, FULL), "", List.of());
  }

  private static Stream<String> changed(Version old, Version next) {
    return Stream.of("db", "idle", "web", "zoo")
        .filter(it -> !old.digestOf(it).equals(next.digestOf(it)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {interval: 1s, retries: 2, timeout: 1s}           | [20000][1000][10000]
          {interval: 10s, retries: 3, start_period: 10s}    | [400000][5000][60000]
          {interval: 1m, timeout: 2m}                       | [480000][5000][120000]
          {start_period: 1h}                                | [3600000][5000][60000]
          """)
  void checkForNativeSpeedGetsMoreTime(String check, String times) throws Exception {
    assertThat(plan(web("healthcheck: " + check), "start_period|start_interval|timeout"))
        .isEqualTo(times);
  }

  @Test
  void networkKeysReachHostsAndRoutes() throws Exception {
    Map<String, String> files =
        files(
            """
            services:
              app: {image: ./a, container_name: box, links: ["db:sql"], networks: [default, back], extra_hosts: {old: 192.0.2.1}, ports: [80:81]}
              db: {image: ./a, networks: {back: {ipv4_address: 172.20.0.5}}, volumes: [/more]}
              home: {image: ./a, network_mode: host, expose: [8123]}
              side: {image: ./a, network_mode: "container:box", volumes_from: ["db:ro"]}
            networks: {back: {internal: true}}
            """,
            FULL);

    assertThat(files.get("app/hosts")).contains("\n192.0.2.1 old\n", "\n172.20.0.5 db sql\n");
    assertThat(files.get("side/hosts")).contains("\n10.0.3.3 side\n", "\n172.20.0.5 db sql\n");
    assertThat(shell(files.get("side/settings"), "show $addresses $network; add_mounts"))
        .isEqualTo(
            "[10.0.3.3][/run/services/app/network][volume][/data][ro][db%data][nocopy][volume][/more][ro][db%more][nocopy]");
    assertThat(files).doesNotContainKeys("home/dnsmasq.conf", "side/dnsmasq.conf");
    assertThat(files.get("app/dnsmasq.conf")).contains("host-record=sql,172.20.0.5\n");
    assertThat(files.get("db/dnsmasq.conf")).endsWith("no-resolv\n");
    assertThat(web("dns: [127.0.0.11, 192.0.2.1]").get("web/dnsmasq.conf"))
        .endsWith("no-resolv\nserver=192.0.2.1\n");
    assertThat(files.get("home/settings")).contains("\naddresses=''\n");
    assertThat(files.get(".routes"))
        .contains(
            "iifname { service2, service102 } oifname eth0 drop",
            "iifname eth0 ip daddr 172.20.0.5 drop")
        .doesNotContain("service103 } oifname eth0");
    assertThat(shell(files.get("app/settings"), "publish")).isEqualTo("[tcp dport 80][81]");
  }

  @Test
  void refusesDependenciesThatAreNeverMet() throws Exception {
    String compose =
        """
        services:
          db: {image: ./db, command: db, restart: always}
          web: {image: ./web, command: web, depends_on: {db: {condition: service_%s}}}
        """;

    assertThatThrownBy(() -> files(compose.formatted("healthy"), BARE))
        .hasMessageContaining(":3: services.web.depends_on.db: db has no health check");
    assertThatThrownBy(() -> files(compose.formatted("completed_successfully"), BARE))
        .hasMessageContaining(":3: services.web.depends_on.db: db always restarts");
    assertThat(plan(files(compose.formatted("healthy"), FULL), "requires"))
        .isEqualTo("[healthy db]");
  }

  @Test
  void servicesWithoutACommonNetworkNeitherKnowNorReachEachOther() throws Exception {
    Map<String, String> files =
        files(
            """
            services:
              app: {image: ./app, networks: {front: {aliases: [api]}, back: }}
              db: {image: ./db, networks: [back]}
              proxy: {image: ./proxy, networks: [front], ports: [8080:80, 53:54/udp]}
            networks: {front: , back: }
            """,
            FULL);

    assertThat(files.get("proxy/hosts")).endsWith("localhost\n10.0.3.2 app api\n10.0.3.4 proxy\n");
    assertThat(files.get("proxy/dnsmasq.conf"))
        .contains("host-record=api,10.0.3.2\n")
        .doesNotContain("db", "no-resolv");
    assertThat(files.get("db/hosts")).endsWith("localhost\n10.0.3.2 app\n10.0.3.3 db\n");
    assertThat(files.get(".routes").lines().map(String::strip))
        .filteredOn(it -> it.startsWith("iifname {"))
        .containsExactly(
            "iifname { service3, service103 } oifname { service4, service104 } drop",
            "iifname { service4, service104 } oifname { service3, service103 } drop");
    assertThat(shell(files.get("proxy/settings"), "show $addresses $address6; publish"))
        .isEqualTo("[10.0.3.4][fd76:6d66:7403::4][tcp dport 8080][80][udp dport 53][54]");
    assertThat(files.get(".routes")).contains("iifname eth0 ip daddr { 10.0.3.1-10.0.3.4 } drop");
    assertThat(files.get(".routes6"))
        .contains("iifname { service3, service103 } oifname { service4, service104 } drop");
  }

  @Test
  void singleServiceHasTheAddressOfTheMachine() throws IOException {
    web("");
    Service any =
        ComposeFile.read(folder.resolve("compose.yaml"), Map.of(), line -> {}).services().get(0);
    Map<String, String> files =
        files(
            Application.of(any.source(), any.launch(), List.of(), HealthCheck.OF_IMAGE, false),
            Map.of(Application.ONLY, new Image("digest", Processor.RISCV64, List.of(), FULL)),
            Map.of());

    assertThat(files).doesNotContainKey(".routes");
    assertThat(files.get("main/settings")).contains("\naddresses=''\n");
  }
}
