package vmft.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import vmft.cli.Main;

/** Scripts for earlier releases keep working. */
class ReleasedCommandsTest {
  /** A heading, and then a line for each command: its name, a colon and its options. */
  private static final Path RELEASED = Path.of("src/test/resources/released-commands.txt");

  private static final String HEADING = "Commands and options of all releases up to ";

  /** Released options that their command has always refused. They still get exit code 2. */
  private static final Map<String, Set<String>> NEVER_TAKEN =
      Map.of(
          "primary",
          Set.of("--add-disk"),
          "backup",
          Set.of("--add-disk"),
          "up",
          Set.of("--add-disk", "--tas"),
          "config",
          Set.of("--add-disk", "--tas"),
          "protect",
          Set.of(
              "--add-disk",
              "--tas",
              "--bridge",
              "--console",
              "--console-listen",
              "--json",
              "--stop-with-stdin",
              "--verbose"));

  /**
   * Released options of the hidden command {@code replica} that had no effect. Hosts never passed
   * them.
   */
  private static final Set<String> NEVER_PASSED = Set.of("--add-disk", "--tas", "--verbose");

  /** Commands from the manuals of the releases. */
  private static final List<String> EXAMPLES =
      List.of(
          "backup kv --tas t1=a:7300,t2=b:7300,t3=c:7300 --disk nbd://h/x,mode=own",
          "bench linux --quick --repetitions 1",
          "bisect run.trace --test true",
          "config cache --container redis:8 --publish 6379:6379 --env PASSWORD",
          "conformance riscv-tests/isa --filter rv64*-p-* --record",
          "count-check torture",
          "cp blog:/data/notes notes --service web",
          "demo --kill backup",
          "demo --freeze",
          "demo linux-disk --disk-away 30",
          "determinism torture --runs 5",
          "disk copy nbds://h:1/disk backup.img --verify --tls-trust ca.pem",
          "disk serve --export x=nbd://127.0.0.1:10809/y,fence=/var/lib/vmft/x.fence",
          "disk serve --export d=d.img --tls-cert c.pem --tls-key k.pem --tls optional",
          "disk copy db backup.img",
          "exec blog --service web --user root -- sh -c true",
          "exec web --machine -- ls -l",
          "explore mailbox --smp 2 --strategy pct --seeds 0..999 --seconds 0.5",
          "host --http c:7400 --on-event true --silence-limit 5000 --max-silence 9000",
          "host --witness",
          "host drain --cancel",
          "host init",
          "host list",
          "host remove a",
          "image shop --package python3 --copy ./shop:/shop -- python3 /shop/app.py",
          "logs db -f",
          "primary kv --backup b:7200 --tas t1=a:7300,t2=b:7300,t3=c:7300 --silence-limit 60",
          "protect linux-nginx --publish 8080:80",
          "ps",
          "recover db",
          "qemu -machine virt -m 512 -nographic -bios none -kernel build/RTOSDemo.axf",
          "remove db --discard",
          "rollback blog",
          "replay cache --gdb 1234 --at -5m",
          "run linux --disk data.img,mode=cow --interactive",
          "run --kernel Image --initrd initramfs.cpio.gz --memory 256 --append root=/dev/vda",
          "run -kernel Image -m 256 -append root=/dev/vda --console-device virtio",
          "simulate --seed 5 --verbose",
          "simulate --seeds 0..10000",
          "simulate --fleet --seeds 1..100000",
          "simulate --stores --seeds 1..100000",
          "snapshot cache then.vm --at 14:03:20",
          "soak disk --kills 200 --kill primary",
          "soak connections --bridge --outages 1,5,30 --times 20",
          "start db",
          "stop db",
          "stop cache --power-off",
          "switch --publish 8080:80 --publish 0.0.0.0:5353:53/udp",
          "tas --id t1 --group t1=a:7300,t2=b:7300,t3=c:7300 --dir arbiter",
          "trace dump torture.trace --from 2000000 --to 2012000 --type disk-done,power-off",
          "trace story primary.trace backup.trace",
          "up kv",
          "up kv --backups 2 --detach",
          "up db --arch amd64 --change-arch --package redis-server --sysctl vm.swappiness=10",
          "up kv --trace kv.trace --max-silence 9000",
          "up bank --disk nbd://127.0.0.1:10809/disk --switch c:7100",
          "up blog --file compose.yaml --detach",
          "up blog --file compose.yaml --file more.yaml --profile debug --cpu crypto",
          "up cache --container redis:8 --publish 6379:6379",
          "up db --new --discard-memory --volume-from backup.img --discard-disk a,b",
          "up db --no-durable --new --discard-memory",
          "up linux-nginx --bridge br0 --address 192.168.1.50/24 --gateway 192.168.1.1 -d",
          "up linux-postgresql --name db --volume /data:256M --publish 5432:5432 --detach",
          "up linux-redis-server --name cache --durable --keep 2h --publish 6379:6379 --detach",
          "up shop --package python3 --copy ./shop:/shop --volume /data:1G -- python3 app.py -v");

  private final CommandLine vmft = Main.commandLine();

  @Test
  void everyReleasedOptionIsKnown() throws IOException {
    Map<String, Set<String>> present = new TreeMap<>();
    addSubcommands(vmft, "", present);
    NEVER_TAKEN.forEach((command, options) -> present.get(command).addAll(options));
    present.get("replica").addAll(NEVER_PASSED);

    released()
        .forEach((command, options) -> {
          assertThat(present).containsKey(command);
          assertThat(options)
              .as(command)
              .filteredOn(it -> !present.get(command).contains(it))
              .isEmpty();
        });
  }

  @Test
  void optionsThatACommandNeverTookAreUsageErrors() {
    vmft.setErr(new PrintWriter(Writer.nullWriter()));
    NEVER_TAKEN.forEach((command, options) ->
        assertThat(options).as(command).allMatch(it -> vmft.execute(command, "kv", it) == 2));
  }

  /** Fails from the commit that sets a new version until the list has that release's options. */
  @Test
  void listHasTheNewestRelease() throws IOException {
    Matcher version =
        Pattern.compile("(?m)^  <version>(.*)<")
            .matcher(Files.readString(Path.of("../../pom.xml")));
    assertThat(version.find()).isTrue();
    Map<String, Set<String>> all = released();
    addSubcommands(vmft, "", all);
    List<String> renewed = new ArrayList<>(List.of(HEADING + version.group(1)));
    all.forEach(
        (command, options) -> renewed.add((command + ": " + String.join(" ", options)).strip()));
    Files.write(Path.of("target").resolve(RELEASED.getFileName()), renewed);

    assertThat(Files.readAllLines(RELEASED).get(0))
        .as(
            "to renew the list: cp checks/lab/target/released-commands.txt checks/lab/src/test/resources")
        .isEqualTo(renewed.get(0));
  }

  private static Map<String, Set<String>> released() throws IOException {
    Map<String, Set<String>> commands = new TreeMap<>();
    for (String line : Files.readString(RELEASED).lines().skip(1).toList()) {
      List<String> words = List.of(line.split(": ?| (?=-)"));
      commands.put(words.get(0), new TreeSet<>(words.subList(1, words.size())));
    }
    return commands;
  }

  /** Adds the options of all commands below this one, except those that every command has. */
  private static void addSubcommands(
      CommandLine parent, String prefix, Map<String, Set<String>> commands) {
    parent
        .getSubcommands()
        .forEach((name, command) -> {
          Set<String> options = commands.computeIfAbsent(prefix + name, it -> new TreeSet<>());
          options.addAll(command.getCommandSpec().optionsMap().keySet());
          options.removeAll(Set.of("-h", "--help", "-V", "--version"));
          addSubcommands(command, prefix + name + " ", commands);
        });
  }

  @Test
  void releasedExamplesAreUnderstood() {
    for (String example : EXAMPLES) {
      assertThatCode(() -> vmft.parseArgs(example.split(" ")))
          .as(example)
          .doesNotThrowAnyException();
    }
  }
}
