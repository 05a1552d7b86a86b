package vmft.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.cluster.Await;
import vmft.cluster.Cluster;
import vmft.testing.Wait;

/** Compose files, with the real runtime, on one computer. */
@Tag("end-to-end")
class ServicesTest {
  private static final String VMFT = Path.of("../vmft").toAbsolutePath().toString();

  private static final String COMPOSE =
      """
      x-service: &service
        image: ./images:box
        init: true
      services:
        first:
          <<: *service
          command: ["echo $$(id -u) $$PWD $$COLOUR $$(ls /old) >/shared/seen"]
          volumes: [shared:/shared, assets:/nothing]
        web:
          <<: *service
          user: root
          command: ["cp /page /shared/index.html; exec httpd -f -h /shared"]
          volumes: [shared:/shared, ./page:/page:ro, assets:/old, ./data/db:/db]
          ports: ["%d:80"]
          networks: {default: {ipv4_address: 172.20.0.5}}
          hostname: www
          domainname: example.com
          cap_drop: [ALL]
          cap_add: [NET_RAW, DAC_OVERRIDE]
          mem_limit: 64m
          cpus: 0.9
          ulimits: {nofile: 2000, memlock: -1}
          sysctls: {net.core.somaxconn: 777}
          shm_size: 8m
          devices: [/dev/net/tun, /dev/fuse]
          configs: [{source: text, uid: "7"}]
          post_start: [{command: [busybox, touch, /db/hook]}]
          pre_stop: [{command: [busybox, sh, -c, echo $$WORD], environment: [WORD=leaving]}]
          depends_on: {first: {condition: service_completed_successfully}}
          healthcheck: {test: [CMD, busybox, wget, -qO-, 127.0.0.1], interval: 1s, retries: 100}
        sick:
          <<: *service
          init: false
          command: ["trap 'echo good bye; exit' USR1; httpd -h /old; wget -qO- web/seen; while sleep 0.1; do :; done"]
          depends_on: {web: {condition: service_healthy}}
          healthcheck: {test: [CMD, busybox, "false"], interval: 1s, retries: 1}
          volumes: ["./data:/source:ro"]
        side:
          <<: *service
          network_mode: host
          pid: host
          stdin_open: true
          command: ["echo local $$(wget -qO- 127.0.0.1:%1$d); exec cat"]
          depends_on: {web: {condition: service_healthy}}
        pc:
          <<: *service
          image: ./images:pc
          command: ["echo $$(busybox uname -m) $$(wget -qO- web) $$DOTNET_GCHeapHardLimitPercent; exec sleep 9999"]
          depends_on: {web: {condition: service_healthy}}
      configs:
        text: {content: inline}
      volumes:
        shared:
        assets:
      """;

  /** Two layers on busybox; the second one empties a folder. */
  private static final String IMAGE =
      """
      base=$("$0" image --parts --package busybox-static | tail -n 1)
      mkdir -p one/old one/shared two/old && touch one/old/hidden two/old/shown two/old/.wh..wh..opq && chmod 777 one/shared
      tar -cf one.tar -C one . && tar -cf two.tar -C two .
      umoci init --layout images && umoci new --image images:box
      for layer in "$base" one.tar two.tar; do umoci raw add-layer --image images:box "$layer"; done
      umoci config --image images:box --architecture riscv64 --config.entrypoint busybox --config.entrypoint sh --config.entrypoint -c \\
        --config.user nobody --config.workingdir /old --config.env COLOUR=red --config.stopsignal SIGUSR1
      """;

  private static final String AMD64_IMAGE =
      """
      umoci config --image images:box --tag pc --architecture amd64
      umoci raw add-layer --image images:pc "$("$0" image --parts --arch amd64 --package busybox-static | tail -n 1)"
      """;

  private static final String TOOLS_IMAGE =
      """
      umoci init --layout images && umoci new --image images:tools && umoci config --image images:tools --architecture riscv64
      umoci raw add-layer --image images:tools \\
        "$("$0" image --parts --package busybox-static --package nginx --package iptables --package dnsmasq-base | tail -n 1)"
      python3 "${0%/*}/demo/src/test/resources/capable-layer.py" "$("$0" image --parts --package busybox | tail -n 1)" capable.tar
      umoci raw add-layer --image images:tools capable.tar
      """;

  private static final String SANDBOX =
      """
      echo $HOSTNAME $(cat /etc/hostname /sys/fs/cgroup/memory.max /proc/sys/net/core/somaxconn /text) $(hostname -f) $(hostname -i)
      echo $(stat -c %u /text) $(awk '/open files/ { print $4 }' /proc/1/limits) $(grep CapEff /proc/1/status) $(df -m /dev/shm | awk 'END { print $2 }')
      test -c /dev/net/tun && test -c /dev/fuse && echo $(ls /old)
      """;

  /** Changes a folder through an overlay as release 8ae2b1e2 has made it, and imports it. */
  private static final String MIGRATION =
      """
      . /usr/lib/vmft/container; . /usr/lib/vmft/data
      mkdir -p /run/old/content/emptied && cd /run/old/content && touch changed deleted kept emptied/deleted
      overlay /run/old /volume/copies/file%old /run/copies/old /images && cd /run/copies/old/content
      echo new | tee changed >added; rm -r deleted emptied; mkdir emptied; cd /; umount /run/copies/old
      import_all() { import project/old ./old rw /run/old/content present file%old/files/content; }
      import_data; cd /volume/files/project/old && echo $data_problem $(find . | sort) $(cat changed)
      """;

  /** The file fits on the volume once, but not twice. */
  private static final String COPY_WITHOUT_ROOM =
      """
      echo kept >note; fallocate -l $(($(stat -f -c '%a * %S' .) - 1500000)) fill
      mkdir /run/0; head -c 1000000 /dev/zero >/run/0/content
      tar -cf - -C /run 0 | /usr/lib/vmft/copy in '' /note note 2>&1; rm fill; head -c 9 note
      """;

  /** Each probe has a port of its own, so the machine tracks more than its table is made for. */
  private static final String MANY_CONNECTIONS =
      """
      buckets=/proc/sys/net/netfilter/nf_conntrack_buckets
      echo 512 >$buckets; traceroute -n -m 1 -q 600 127.0.0.1 >/dev/null
      timeout 60 sh -c "while grep -qx 512 $buckets; do sleep 0.2; done" && echo grown
      """;

  private static final String DAEMONS =
      """
      echo 'zone "shop.test" { type primary }' >/etc/bind/named.conf.local; named -f -u bind
      mkdir -p /root/.ssh; cd /root/.ssh; ssh-keygen -q -t ed25519 -N '' -f id_ed25519; cp id_ed25519.pub authorized_keys
      /usr/sbin/sshd; echo terminal $(ssh -tt -o StrictHostKeyChecking=no -o ConnectionAttempts=60 127.0.0.1 tty)
      echo greets as $(postconf -h myhostname)
      echo settings $(cat /proc/sys/vm/overcommit_memory /proc/sys/vm/max_map_count)
      """;

  @TempDir private Path folder;

  @Test
  void servicesOfAComposeFileStartInOrderFindEachOtherAndEndCleanly() throws Exception {
    shell(IMAGE + AMD64_IMAGE);
    int port = Cluster.freePort().port();
    Files.writeString(folder.resolve("compose.yaml"), COMPOSE.formatted(port));
    Files.writeString(folder.resolve("page"), "welcome");
    Files.createDirectory(folder.resolve("data"));
    try (UserCommand up =
        start(
            "up",
            "compose-test",
            "--file",
            "compose.yaml",
            "--memory",
            "256",
            "--volume",
            "/volume:32M")) {
      awaitOutput(up, "service sick is unhealthy");
      awaitOutput(up, "sick | 65534 /old red shown");
      awaitOutput(up, "side | local welcome");
      awaitOutput(up, "pc | x86_64 welcome 4b");
      assertThat(up.err()).contains("Service pc is translated from amd64");
      assertThat(get(port)).isEqualTo("welcome");
      Wait.until(
          "status shows it",
          () ->
              output("status", "compose-test")
                  .matches(
                      "(?s).*first has completed.*web is healthy\n.*pc is running: translated from amd64.*sick is UNHEALTHY.*"));
      assertThat(type("exec", "compose-test", "--", "true").err())
          .contains("--service: first, web, pc, sick, side");
      assertThat(
              output(
                      "exec",
                      "compose-test",
                      "--service",
                      "web",
                      "--",
                      "busybox",
                      "sh",
                      "-c",
                      SANDBOX)
                  .lines())
          .containsExactly(
              "www www 67108864 777 inline www.example.com 172.20.0.5",
              "7 2000 CapEff: 0000000000002002 8",
              "shown");
      assertThat(output("exec", "compose-test", "--machine", "--", "sh", "-c", MIGRATION))
          .endsWith("\n. ./added ./changed ./emptied ./kept new\n");
      assertThat(output("exec", "compose-test", "--machine", "--", "sh", "-c", MANY_CONNECTIONS))
          .isEqualTo("grown\n");
      copiesInAndOut();
      assertThat(output("exec", "compose-test", "--machine", "--", "sh", "-c", COPY_WITHOUT_ROOM))
          .contains("needs room")
          .endsWith("\nkept\n");
      deletedDataGivesItsRoomBack();

      type(
          "exec",
          "compose-test",
          "--machine",
          "--",
          "sh",
          "-c",
          "echo test >/sys/fs/ext4/vda/trigger_fs_error");
      Wait.until(
          "status shows the error",
          () ->
              output("status", "compose-test")
                  .contains("web is UNHEALTHY: its volume is read-only"));
      up.signal("TERM");
      assertThat(up.await()).as(up.err()).isZero();
      assertThat(up.out()).containsSubsequence("sick | good bye", "leaving", "service web exited");
    }
  }

  private void deletedDataGivesItsRoomBack() throws Exception {
    String fill = "yes | head -c 6300000 >/volume/large; sync";
    type("exec", "compose-test", "--machine", "--", "sh", "-c", fill);
    long full = Collections.max(usedKibOfImages());
    type("exec", "compose-test", "--machine", "--", "sh", "-c", "rm /volume/large; sync");
    Await.until(
        () -> Collections.max(usedKibOfImages()) < full - 5 * 1024,
        Duration.ofMinutes(1),
        () -> "the images shrink from %d KiB, found %s".formatted(full, usedKibOfImages()));
  }

  private List<Long> usedKibOfImages() {
    try {
      shell("find state -name disk.img -exec du -k {} + | cut -f 1");
      return Files.readAllLines(folder.resolve("shell.log")).stream().map(Long::valueOf).toList();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  /** One service writes to a folder inside that of the other. */
  private void copiesInAndOut() throws Exception {
    byte[] content = new byte[100_000];
    new Random(1).nextBytes(content);
    Files.write(Files.createDirectories(folder.resolve("in/sub")).resolve("file"), content);

    Files.createSymbolicLink(folder.resolve("in/link"), Path.of("sub"));
    for (int time = 0; time < 2; time++) {
      assertThat(type("cp", "in", "compose-test:/db", "--service", "web").err()).isEmpty();
    }
    assertThat(type("cp", "compose-test:/source/db", "out", "--service", "sick").err()).isEmpty();
    assertThat(folder.resolve("out/in/sub/file")).hasBinaryContent(content);
    assertThat(folder.resolve("out/hook")).exists();
    assertThat(type("cp", "page", "compose-test:/source/db/", "--service", "sick").err())
        .contains("Read-only file system")
        .hasLineCount(1);
  }

  @Test
  void nextRunHasNewContainersAndTheSameData() throws Exception {
    shell(IMAGE + "mkdir -p files/folder");
    String compose =
        """
        services:
          late: {image: "./images:box", volumes: [./late.conf:/late.conf], command: ["cat /late.conf; true"]}
          migrate: {image: "./images:box", user: root, volumes: [./files:/files], command: ["%s; exit 3"], restart: no}
          web: {image: "./images:box", command: [echo too early], depends_on: {migrate: {condition: service_completed_successfully}}}
        """;
    runUntilWebFails(
        compose.formatted(
            "touch /old/left /files/new; ls -di /files/folder >/files/before; mv /files/folder /files/renamed"));
    shell("rm -r files; echo forgotten >late.conf");

    assertThat(
            runUntilWebFails(
                compose.formatted(
                    "echo $$(ls /old /files); ls -di /files/renamed | sed s/renamed/folder/ | cmp - /files/before && echo moved")))
        .contains(
            "migrate | /files: before new renamed /old: shown",
            "migrate | moved",
            "late | forgotten");
  }

  @Test
  @Tag("campaign")
  void misspeltKernelSettingIsNamed() throws Exception {
    try (UserCommand run =
        start(
            "run",
            "typo",
            "--arch=amd64",
            "--package=busybox",
            "--sysctl=vm.swapiness=1",
            "--",
            "busybox",
            "echo",
            "started")) {
      awaitOutput(run, "cannot start");
      assertThat(run.await()).isNotZero();
      assertThat(run.out())
          .contains("Linux has no setting vm.swapiness")
          .doesNotContain("\nstarted");
    }
  }

  @Test
  void containersGetNamesAndModulesAndOutliveFloodsAndLeaks() throws Exception {
    shell(TOOLS_IMAGE + "cp \"${0%/*}\"/demo/src/test/resources/needs/* .");
    try (UserCommand run =
        start(
            "run",
            "needs-test",
            "--sysctl=vm.swappiness=7",
            "--sysctl=kernel.msgmax=9000",
            "--sysctl=net.core.somaxconn=555",
            "-f",
            "compose.yaml",
            "--memory",
            "192",
            "--volume",
            "/volume:32M")) {
      awaitOutput(run, "service app exited");
      assertThat(run.await()).isEqualTo(137);
      assertThat(run.out().lines().filter(it -> !it.startsWith("flood | ")))
          .containsSubsequence(
              "client | proxied hello",
              "client | forwarded 192.0.2.7",
              "vpn | own files: nameserver 127.0.0.11.",
              "vmft: service limited ran out of memory; raise its limit in the Compose file",
              "vmft: service leak ran out of memory; give the machine more with --memory",
              "last | neighbour says hello")
          .contains("capable | mtu 1400", "checked | the child has ended")
          .contains("daemon | settings 1 1048576 7 9000 555 dev/mqueue mqueue", "collector | mine")
          .containsSubsequence(
              "daemon | count: 1",
              "daemon | count: 40",
              "daemon | named: line 1: wrong",
              "daemon | exiting");
      assertThat(run.out().lines().filter(it -> it.startsWith("flood | ")).toList())
          .isEqualTo(
              Stream.concat(
                      IntStream.rangeClosed(1, 56_000).mapToObj(Integer::toString),
                      Stream.of("x".repeat(40_000)))
                  .map(it -> "flood | " + it)
                  .toList());
    }
  }

  @Test
  @Tag("campaign")
  void machineOfTheLastReleaseRunsOnAndKeepsItsDataThroughUp() throws Exception {
    shell(IMAGE + "bash \"${0%/*}/demo/src/test/resources/upgrade-services.sh\" \"$0\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"amd64"})
  @Tag("campaign")
  void daemonsOfDebianGetSyslogTerminalsAndTheNameOfTheMachine(String architecture)
      throws Exception {
    Files.writeString(folder.resolve("daemons"), DAEMONS);
    String line =
        "run home --package openssh-server --package bind9 --package postfix --copy daemons:/daemons --arch %s -- sh /daemons";
    try (UserCommand run = start(line.formatted(architecture).split(" ", -1))) {
      assertThat(run.handle().onExit()).succeedsWithin(Duration.ofHours(1));
      assertThat(run.out())
          .as(run.err())
          .containsPattern("named\\[\\d+]: /etc/bind/named.conf.local:1: ")
          .contains("terminal /dev/pts/0", "greets as home.localdomain", "settings 1 1048576");
    }
  }

  @Test
  @Tag("campaign")
  void translatedMachineStaysThroughAnUpgradeAndMovesToAmd64WithItsData() throws Exception {
    shell(
        IMAGE
            + AMD64_IMAGE
            + "bash \"${0%/*}/demo/src/test/resources/upgrade-translated.sh\" \"$0\"");
  }

  /** A service whose dependency has failed ends the run. */
  private String runUntilWebFails(String compose) throws Exception {
    Files.writeString(folder.resolve("compose.yaml"), compose);
    try (UserCommand run =
        start(
            "run",
            "failing-test",
            "-f",
            "compose.yaml",
            "--memory",
            "192",
            "--volume",
            "/volume:16M")) {
      awaitOutput(run, "service web cannot start");
      assertThat(run.await()).isEqualTo(3);
      assertThat(run.out()).doesNotContain("too early");
      return run.out();
    }
  }

  private void shell(String script) throws Exception {
    Path log = folder.resolve("shell.log");
    Process shell =
        new ProcessBuilder("sh", "-ec", script, VMFT)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    int code = shell.waitFor();
    assertThat(code).as(Files.readString(log)).isZero();
  }

  private UserCommand start(String... arguments) throws IOException {
    return UserCommand.start(
        folder,
        Map.of(
            "VMFT_CERTS",
            folder.resolve("none").toString(),
            "XDG_DATA_HOME",
            folder.resolve("state").toString()),
        arguments);
  }

  private UserCommand type(String... arguments) throws IOException, InterruptedException {
    try (UserCommand command = start(arguments)) {
      command.await();
      return command;
    }
  }

  private String output(String... arguments) {
    try {
      return type(arguments).out();
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Linux boots slowly beside other tests. */
  private static void awaitOutput(UserCommand command, String text) throws InterruptedException {
    Wait.until(
        () -> text + ", after " + command.out() + command.err(),
        () -> command.out().contains(text) || !command.handle().isAlive());
    assertThat(command.out()).as(command.err()).contains(text);
  }

  private static String get(int port) throws IOException {
    try (InputStream page = URI.create("http://127.0.0.1:" + port).toURL().openStream()) {
      return new String(page.readAllBytes(), UTF_8);
    }
  }
}
