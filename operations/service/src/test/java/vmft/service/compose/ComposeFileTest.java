package vmft.service.compose;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.assertj.core.api.AbstractStringAssert;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.core.VmftException;
import vmft.service.Application;
import vmft.service.HealthCheck;
import vmft.service.Launch;
import vmft.service.Lifecycle;
import vmft.service.Lifecycle.Condition;
import vmft.service.Lifecycle.Restart;
import vmft.service.Mount;
import vmft.service.Names;
import vmft.service.Service;

/** The expected values are those of {@code docker compose config}. Nothing is fetched. */
final class ComposeFileTest {
  private static final Map<String, String> OUTSIDE = Map.of("SET", "set", "EMPTY", "");

  @TempDir Path folder;
  private final List<String> notes = new ArrayList<>();

  private Application read(String text) throws IOException {
    return ComposeFile.read(write("compose.yaml", text), OUTSIDE, notes::add);
  }

  private Path write(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text);
  }

  /** The keys begin in line 4. */
  private static String web(String keys) {
    return "services:\n  web:\n    image: ./web\n" + keys.indent(4);
  }

  private Service service(String text) throws IOException {
    return read(text).services().get(0);
  }

  private Map<String, String> environment(String keys) throws IOException {
    return service(web(keys)).launch().environment();
  }

  private AbstractStringAssert<?> refusalOf(String text) {
    return assertThatThrownBy(() -> read(text))
        .isInstanceOf(VmftException.class)
        .message()
        .doesNotContain("\n");
  }

  @Test
  void serviceWithOnlyAnImageLeavesTheRestToIt() throws IOException {
    Service web = service(web(""));

    assertThat(((Service.Container) web.source()).reference()).isEqualTo("./web");
    assertThat(((Service.Container) web.source()).folder()).isEqualTo(folder);
    assertThat(web.launch().command()).isEmpty();
    assertThat(web.launch().entrypoint()).isEmpty();
    assertThat(web.lifecycle()).isEqualTo(Lifecycle.USUAL);
    assertThat(web.mounts()).isEmpty();
    assertThat(web.networking().networks()).containsExactly(entry("default", List.of("web")));
  }

  @Test
  void honoursHowTheProcessStarts() throws IOException {
    String keys =
        """
        entrypoint: /start --fast
        command: [serve, "two words"]
        user: 1000:50
        working_dir: /srv/../app/
        hostname: shop
        init: true
        read_only: yes
        platform: linux/riscv64
        pull_policy: always
        """;

    assertThat(service(web(keys)).launch())
        .isEqualTo(
            new Launch(
                Optional.of(List.of("/start", "--fast")),
                Optional.of(List.of("serve", "two words")),
                Map.of(),
                Optional.of("1000:50"),
                Optional.of("/app"),
                Optional.of("shop"),
                true,
                true));
  }

  @Test
  void emptyCommandDiffersFromNone() throws IOException {
    assertThat(service(web("command: ''")).launch().command()).contains(List.of());
    assertThat(service(web("entrypoint: []")).launch().entrypoint()).contains(List.of());
    assertThat(service(web("command: null")).launch().command()).isEmpty();
  }

  @Test
  void splitsCommandsAsComposeDoes() {
    assertThat(Words.of("a  \"b c\" 'd;e' f\\ g \"h\\\"i\" '' j\"k\"l\n"))
        .containsExactly("a", "b c", "d;e", "f g", "h\"i", "", "jkl");
    assertThat(Words.of("\"a\\nb\" c\\td 'e\\nf'")).containsExactly("a\nb", "c\td", "e\\nf");
    assertThat(Words.of("a\u2003b")).containsExactly("a\u2003b");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[A=1=2, B=, SET, UNSET, C=no]",
        "{A: 1=2, B: '', SET: , UNSET: ~, C: no}",
        "{A: '1=2', B: !!str , SET: null, C: \"no\"}"
      })
  void environmentIsAListOrAMap(String form) throws IOException {
    assertThat(environment("environment: " + form))
        .isEqualTo(Map.of("A", "1=2", "B", "", "SET", "set", "C", "no"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          5432               | 5432
          -1.5               | -1.5
          22:22              | 22:22
          1.2.3              | 1.2.3
          True               | true
          'True'             | True
          '3.10'             | 3.10
          !!str 007          | 007
          !!str null         | null
          $SET/${SET}x       | set/setx
          $$SET $ $1 a$      | $SET $ $1 a$
          ${EMPTY:-a}${U:-b} | ab
          ${EMPTY-a}${U-b}   | b
          ${EMPTY:+a}${SET:+b}${EMPTY+c}${U+d} | bc
          ${U:-${V:-$SET}}   | set
          ${SET:-${U:?no}}   | set
          ${U:-{a}}          | {a}
          a${EMPTY?no}       | a
          """)
  void valueMeansWhatItDoesInDocker(String written, String meant) throws IOException {
    assertThat(environment("environment:\n  A: " + written)).containsExactly(entry("A", meant));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0x1F", "1e3", "1_000", "+1", "0.00001"})
  void refusesUnquotedValueThatDockerWouldRespell(String value) {
    refusalOf(web("environment:\n  A: " + value))
        .contains(":5: services.web.environment.A: ")
        .endsWith("may respell it; put it in quotes");
  }

  @ParameterizedTest
  @CsvSource({"3.10,3.1", "1.0,1", "022,18", "089,89", "000,0", ".5,0.5"})
  void respellsANumberAsDockerDoesAndWarns(String written, String meant) throws IOException {
    assertThat(environment("environment:\n  A: " + written)).containsExactly(entry("A", meant));
    assertThat(notes).singleElement().asString().contains("WARNING", "environment.A", "quotes");
  }

  @Test
  void dateStaysAsItIsWrittenWithAWarning() throws IOException {
    assertThat(environment("environment:\n  A: 2024-01-31"))
        .containsExactly(entry("A", "2024-01-31"));
    assertThat(notes).singleElement().asString().contains("WARNING", "environment.A", "quotes");
  }

  @Test
  void noBreakSpaceAfterAKeyIsNamed() {
    refusalOf("services:\n  web:\n    image:\u00a0./web\n    init: true")
        .contains(":3: ", "no-break space");
    refusalOf(web("environment:\n  A:\u00a0b")).contains("environment: ", "no-break space");
  }

  @Test
  void syslogOfTheHostMeansThatOfTheContainer() throws IOException {
    assertThat(service(web("volumes: [/dev/log:/dev/log]")).mounts()).isEmpty();
    assertThat(notes).singleElement().asString().contains("a /dev/log of its own");
  }

  @Test
  void warnsOnceOfAnUnsetVariable() throws IOException {
    assertThat(environment("environment: [A=$U, B=x$U]")).isEqualTo(Map.of("A", "", "B", "x"));
    assertThat(notes).singleElement().asString().contains("the variable U is not set");
  }

  @Test
  void dotEnvFillsVariablesButLosesToTheShell() throws IOException {
    write(".env", "SET=file\nOWN=own-$SET\nUNUSED=1");

    assertThat(environment("environment: [A=$SET, OWN]"))
        .isEqualTo(Map.of("A", "set", "OWN", "own-set"));
  }

  @Test
  void projectNameIsAVariable() throws IOException {
    assertThat(service("name: shop\n" + web("hostname: $COMPOSE_PROJECT_NAME")).launch().hostname())
        .contains("shop");
  }

  @Test
  void laterEnvFilesWinAndEnvironmentWinsOverAll() throws IOException {
    write("one.env", "A=1\nB=1\nC=1");
    write("two.env", "B=2$A\nC=2");
    write("raw.env", "# remark\nD=\"$A\" # kept");
    String keys =
        """
        env_file:
          - one.env
          - path: two.env
          - {path: raw.env, format: raw}
          - {path: absent.env, required: false}
        environment: {C: 3}
        """;

    assertThat(environment(keys))
        .isEqualTo(Map.of("A", "1", "B", "21", "C", "3", "D", "\"$A\" # kept"));
  }

  @Test
  void envFileHasQuotesCommentsAndEscapes() throws IOException {
    write(
        "a.env",
        """
        # remark
        export A = one # remark
        B: a#b
        C="$A\\n\\"\\$A\\q" # remark
        D='$A\\n'
        E="two
        lines"
        F=
        G=\u00a0pasted\u00a0
        SET
        UNSET
        """);

    assertThat(environment("env_file: a.env"))
        .containsExactly(
            entry("A", "one"),
            entry("B", "a#b"),
            entry("C", "one\n\"$A\\q"),
            entry("D", "$A\\n"),
            entry("E", "two\nlines"),
            entry("F", ""),
            entry("G", "pasted"),
            entry("SET", "set"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "A=\"hunter2",
        "A='x'hunter2",
        "my hunter2",
        "A=${hunter2 x}",
        "A=\"hunter2\\0101\""
      })
  void mistakeInEnvFileNamesItsLineButNoValue(String line) throws IOException {
    write("a.env", "OK=1\n" + line + "\n");

    refusalOf(web("env_file: a.env")).contains("a.env:2: ").doesNotContain("hunter2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "environment: {A: \"hunter2}",
        "environment: {A: [hunter2]}",
        "environment: [=hunter2]",
        "environment: [A: hunter2]",
        "environment: A=hunter2",
        "environment: [A=hunter2, 'B=${hunter2']",
        "environment:\n  A: *hunter2",
        "environment:\n  A: !hunter2",
        "environment:\n  A: !hunter2!x",
        "environment:\n  A: hunter2: x",
        "environment:\n  A=hunter2: {a: 1, a: 1}",
        "environment:\n  - A=hunter2: !x",
        "environment: {A: \"\\Uhunter22\"}",
        "command: login 'hunter2"
      })
  void mistakeNearASecretDoesNotShowIt(String keys) {
    refusalOf(web(keys)).contains("compose.yaml:").doesNotContain("hunter2");
  }

  @Test
  void applicationAsTextHasNoValueOfItsEnvironment() throws IOException {
    assertThat(read(web("environment: [KEY=hunter2]")).toString()).doesNotContain("hunter2");
  }

  @Test
  void portsHaveAShortAndALongForm() throws IOException {
    Application shortForm = read(web("ports: [22:22, '127.0.0.1:53:5353/udp', 81-82:91-92]"));
    String longForm =
        """
        ports:
          - {target: 22, published: 22, protocol: ""}
          - {target: 5353, published: "53", host_ip: 127.0.0.1, protocol: udp, mode: host}
          - {target: 91, published: 81, name: web}
          - {target: 92, published: 82}
        """;

    assertThat(shortForm.ports())
        .containsExactly(
            new Application.Port(Optional.empty(), 22, "web", 22, "tcp"),
            new Application.Port(Optional.of("127.0.0.1"), 53, "web", 5353, "udp"),
            new Application.Port(Optional.empty(), 81, "web", 91, "tcp"),
            new Application.Port(Optional.empty(), 82, "web", 92, "tcp"));
    assertThat(read(web(longForm))).isEqualTo(shortForm);
  }

  @Test
  void mountsHaveAShortAndALongForm() throws IOException {
    Path site = Files.createDirectory(folder.resolve("site"));
    Path key = write("key.txt", "");
    String top = "volumes: {data: , other: {name: real}}\nsecrets: {key: {file: key.txt}}\n";
    String shortForm =
        """
        volumes: [/a, data:/b/, 'other:/c:ro,nocopy', './site:/d:ro,z']
        tmpfs: /e:size=67108864,mode=01777
        secrets: [key]
        """;
    String longForm =
        """
        volumes:
          - {type: volume, source: "", target: /a}
          - {type: volume, source: data, target: /b}
          - {type: volume, source: other, target: /c, read_only: true, volume: {nocopy: true}}
          - {type: bind, source: site, target: /d, read_only: true}
          - {type: tmpfs, target: /e, tmpfs: {size: 64mb, mode: 01777}}
        secrets: [{source: key, target: /run/secrets/key}]
        """;

    assertThat(service(web(shortForm) + top).mounts())
        .containsExactly(
            new Mount.Volume("/a", "web%a", false, true),
            new Mount.Volume("/b", "data", false, true),
            new Mount.Volume("/c", "real", true, false),
            new Mount.Bind("/d", site, "./site", "project/site", "file%site", true, false),
            new Mount.Memory("/e", List.of("size=67108864", "mode=01777")),
            new Mount.Bind(
                "/run/secrets/key",
                key,
                "./key.txt",
                "project/key.txt",
                "file%key.txt",
                true,
                true))
        .isEqualTo(service(web(longForm) + top).mounts());
  }

  @Test
  void lastOfReadOnlyAndWritableWins() throws IOException {
    assertThat(service(web("volumes: ['.:/a:ro,rw', '.:/b:rw,ro']")).mounts())
        .extracting(it -> ((Mount.Bind) it).readOnly())
        .containsExactly(false, true);
  }

  @Test
  void saysWhichFilesOfTheHostAreData() throws IOException {
    Files.createDirectories(folder.resolve("data/db"));
    write("a.conf", "");
    write("b.conf", "");
    read(
        web(
            "volumes: [./data:/a, './data/db:/b:ro', ./new:/c, ./a.conf:/d, './b.conf:/e:ro', './gone:/f:ro']"));

    assertThat(notes)
        .containsExactly(
            "Data, whose files follow the host until a service changes them: ./data, ./data/db",
            "Data, which starts empty unless the machine has it: ./new",
            "Copied at each 'up', until a service changes it: ./a.conf",
            "Read-only, and copied at each 'up': ./b.conf",
            "WARNING: read-only and missing on this host, so empty: ./gone");
  }

  @ParameterizedTest
  @CsvSource({
    ".,project,file%",
    "./a/../b/,project/b,file%b",
    "../vmft-none/a,parent1/vmft-none/a,file%..%vmft-none%a",
    "/vmft-none/a/,host/vmft-none/a,file%%vmft-none%a%",
    "~/vmft-none,home/vmft-none,%DIGEST"
  })
  void placeOfDataDependsOnlyOnItsPath(String source, String place, String overlay)
      throws IOException {
    Mount.Bind bind = read(web("volumes: ['" + source + ":/a']")).binds().get(0);

    assertThat(bind.place()).isEqualTo(place);
    assertThat(bind.overlay()).isEqualTo(overlay.replace("DIGEST", Names.digest("file/" + source)));
  }

  @Test
  void servicesComeAfterThoseThatTheyDependOn() throws IOException {
    List<Service> services =
        read("""
        services:
          a:
            image: ./a
            depends_on:
              b: {condition: service_healthy, restart: true}
              c: {condition: service_completed_successfully}
          b: {image: ./b, depends_on: [c]}
          c: {image: ./c}
        """)
            .services();

    assertThat(services).extracting(Service::name).containsExactly("c", "b", "a");
    assertThat(services)
        .flatExtracting(it -> it.lifecycle().dependencies())
        .extracting(Lifecycle.Dependency::condition)
        .containsExactly(Condition.STARTED, Condition.HEALTHY, Condition.COMPLETED);
  }

  @Test
  void honoursHealthCheckAndStop() throws IOException {
    String keys =
        """
        healthcheck:
          test: pg_isready || exit 1
          interval: 1m30s
          timeout: 500ms
          start_period: 1h
          start_interval: .5s
          retries: 5
        stop_signal: int
        stop_grace_period: 2m
        """;
    Lifecycle lifecycle = service(web(keys)).lifecycle();

    assertThat(lifecycle.health())
        .isEqualTo(
            new HealthCheck(
                List.of("CMD-SHELL", "pg_isready || exit 1"),
                Duration.ofSeconds(90),
                Duration.ofMillis(500),
                Duration.ofHours(1),
                Duration.ofMillis(500),
                5));
    assertThat(lifecycle.stopSignal()).contains("SIGINT");
    assertThat(lifecycle.stopTime()).isEqualTo(Duration.ofMinutes(2));
    assertThat(service(web("healthcheck: {test: [CMD, a, b]}")).lifecycle().health().command())
        .containsExactly("a", "b");
    assertThat(service(web("healthcheck: {disable: true}")).lifecycle().health())
        .isEqualTo(HealthCheck.NONE);
  }

  @ParameterizedTest
  @CsvSource({
    "no,NO,0",
    "always,ALWAYS,0",
    "unless-stopped,ALWAYS,0",
    "on-failure,ON_FAILURE,0",
    "on-failure:3,ON_FAILURE,3"
  })
  void honoursRestart(String word, Restart restart, int most) throws IOException {
    Lifecycle lifecycle = service(web("restart: " + word)).lifecycle();

    assertThat(lifecycle.restart()).isEqualTo(restart);
    assertThat(lifecycle.maxRestarts()).isEqualTo(most);
  }

  @Test
  void serviceHasItsAliasesOnlyInTheirNetwork() throws IOException {
    String top = "networks: {front: , back: {driver: bridge}}";

    assertThat(service(web("networks: [front]") + top).networking().networks())
        .containsOnlyKeys("front");
    assertThat(
            service(web("container_name: box\nnetworks: {front: {aliases: [www]}, back: }") + top)
                .networking()
                .networks())
        .isEqualTo(Map.of("front", List.of("web", "box", "www"), "back", List.of("web", "box")));
  }

  @Test
  void remarksChangeNothing() throws IOException {
    assertThat(read(web("expose: [80]\nlabels: {a: 1.0}\nx-own: 1\ntty: false") + "version: 3.0"))
        .isEqualTo(read(web("")));
  }

  @Test
  void ownKeysWinOverMergedOnesAndEarlierMergesOverLaterOnes() throws IOException {
    String anchors =
        """
        x-one: &one {user: one, restart: always, environment: &env {A: 1, B: 1}}
        x-two: &two {user: two, hostname: two, command: &run [a, b]}
        """;
    String merged =
        "restart: 'no'\n<<: [*one, *two]\nentrypoint: *run\nenvironment: {<<: *env, B: 2}";
    String plain =
        """
        restart: 'no'
        user: one
        hostname: two
        command: a b
        entrypoint: a b
        environment: [A=1, B=2]
        """;

    assertThat(read(anchors + web(merged))).isEqualTo(read("\n\n" + web(plain)));
  }

  @Test
  void editorsDoNotChangeTheMeaning() throws IOException {
    Map<String, String> files =
        Map.of(
            ".env", "PORT=22\n",
            "a.env", "A=grüß\nB=\"x\ny\"\n",
            "compose.yaml",
                web("env_file: a.env\nports:\n  - $PORT:22\ncommand:\n  - |\n    é\n    b"));
    Application clean = saved(files, "", "\n", UTF_8);

    assertThat(clean.services().get(0).launch().environment()).containsEntry("A", "grüß");
    assertThat(saved(files, "", "\r\n", UTF_8)).isEqualTo(clean);
    for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
      assertThat(saved(files, "\uFEFF", "\r\n", charset)).isEqualTo(clean);
    }
    for (Charset charset : List.of(ISO_8859_1, UTF_16LE)) {
      assertThatThrownBy(() -> saved(files, "", "\n", charset))
          .hasMessageContaining("expected text in UTF-8");
    }
  }

  private Application saved(Map<String, String> files, String mark, String lineEnd, Charset charset)
      throws IOException {
    for (Map.Entry<String, String> file : files.entrySet()) {
      Files.writeString(
          folder.resolve(file.getKey()), mark + file.getValue().replace("\n", lineEnd), charset);
    }
    return ComposeFile.read(folder.resolve("compose.yaml"), OUTSIDE, notes::add);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          build: .                            | build           | there is no file
          build: {ssh: [default], dockerfile_inline: a} | build.ssh | no further rights
          cap_add: [NET_ADMN]                 | cap_add         | CAP_NET_ADMIN
          devices: [/dev/dri]                 | devices         | moves between hosts
          gpus: all                           | gpus            | no device
          runtime: nvidia                     | runtime         | crun
          sysctls: {vm.swappiness: 1}         | sysctls.vm.swappiness | no setting of a container
          ulimits: {nofile: {soft: 2, hard: 1}} | ulimits.nofile | at most the hard one
          mem_limit: much                     | mem_limit       | 64m
          network_mode: container:a           | network_mode    | service:NAME
          network_mode: service:web           | network_mode    | wait for each other
          extra_hosts: [a]                    | extra_hosts     | NAME=ADDRESS
          extends: web                        | extends         | circle
          ports: [80-82:80-81]                | ports           | same length
          ports: ['[fe80::1]:80:80']          | ports           | IPv4
          volumes: [.:/a:fast]                | volumes         | fast
          volumes: [/run/docker.sock:/a]      | volumes         | moves between hosts
          enviroment: []                      | enviroment      | environment
          image: ./again                      | image           | twice
          command: a && b                     | command         | sh -c
          command: a\\                        | command         | backslash
          user: ${U:?set it}                  | user            | U needs a value: set it
          working_dir: app                    | working_dir     | absolute
          init: perhaps                       | init            | true or false
          env_file: absent.env                | env_file        | there is no file
          ports: 80:80                        | ports           | expected a list
          ports: [70000:80]                   | ports           | 1 to 65535
          ports: [80:80, 80:81]               | ports           | already published
          ports: [1-101:1-101]                | ports           | at most 100
          ports: [80:80/sctp]                 | ports           | tcp or udp
          ports: [{target: 0x10, published: 8}] | ports.target   | quotes
          volumes: [data:/data]               | volumes         | 'volumes' lacks data
          volumes: [.:/proc]                  | volumes         | nothing can be mounted
          volumes: [~anna/a:/a]               | volumes         | ~/FOLDER
          volumes: [{type: bind, source: ./typo, target: /a}] | volumes.source         | there is no file
          volumes: [{type: npipe, target: /a}] | volumes.type   | only volume, bind and tmpfs
          secrets: [key]                      | secrets         | 'secrets' lacks key
          networks: [back]                    | networks        | 'networks' lacks back
          depends_on: [db]                    | depends_on      | no service db
          depends_on: [web]                   | depends_on      | wait for each other
          restart: often                      | restart         | unless-stopped
          stop_signal: SIGNAL                 | stop_signal     | SIGINT
          healthcheck: {test: [curl, x]}      | healthcheck.test | CMD
          healthcheck: {interval: 10}         | healthcheck.interval | 10s
          healthcheck: {retries: 0x10}         | healthcheck.retries | quotes
          """)
  void refusesByNameAndLine(String line, String name, String reason) {
    refusalOf(web(line))
        .startsWith(folder.resolve("compose.yaml") + ":4: services.web." + name + ": ")
        .contains(reason);
  }

  @Test
  void namesAllRefusalsAtOnce() {
    String keys = "gpus: all\nuser: a b\nports: [a, 1:1/b]\nvolumes: [/sys:/a]\ndepends_on: [c]";

    refusalOf(web(keys) + "  db: {restart: often}\nwrong: 1").contains("for the 9 reasons above");
    assertThat(notes)
        .map(it -> it.split(":", -1)[1])
        .containsExactlyInAnyOrder("4", "5", "6", "6", "7", "8", "9", "9", "10");
  }

  @Test
  void refusesFilesThatDescribeNoService() {
    refusalOf("# nothing").contains("empty file");
    refusalOf("services:").contains("expected 1 to 16 services");
    refusalOf("services:\n  web: {user: a}").contains(":2: services.web: expected an 'image'");
    refusalOf("services:\n  ../a: {image: ./a}").contains(":2: ", "expected a name");
    refusalOf("services:\n\tweb:").contains(":2: this is not valid YAML");
    refusalOf(web("") + "---\n" + web("")).contains(":4: ");
  }

  @Test
  void refusesFilesThatGrowWithoutBounds() {
    StringBuilder doubling = new StringBuilder("x-0: &a0 [a, a]\n");
    for (int i = 1; i < 25; i++) {
      doubling.append("x-%d: &a%1$d [*a%d, *a%2$d]\n".formatted(i, i - 1));
    }

    refusalOf(doubling + web("")).contains("too large or endless");
    refusalOf("x-a: &a [*a]\n" + web("")).contains("too large or endless");
    refusalOf("#".repeat(1 << 20) + "\n").contains("at most 1 MiB");
  }
}
