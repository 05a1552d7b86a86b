package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.FreePorts;

/** The commands of an operator on a computer without a list of hosts. */
class OneComputerTest {
  private Path folder;
  private Computer computer;

  @BeforeEach
  void createComputer(@TempDir Path temporary) throws IOException {
    folder = temporary.resolve("my files, a=b:100%");
    computer = new Computer(folder);
  }

  @AfterEach
  void powerOff() {
    computer.close();
    kill(processes());
  }

  /** The section "On your laptop" of docs/tutorials/PROTECT.md, with further kills and stops. */
  @Test
  @Tag("end-to-end")
  void durableServiceKeepsItsDataThroughEveryKillAndStop() throws Exception {
    Files.writeString(Files.createDirectory(folder.resolve("www")).resolve("index.html"), "hello");
    int port = FreePorts.next();
    String typed = "web --copy www:/www";
    String service = typed + " --env TOKEN=hush-hush --memory 192";
    String up = fromTutorial("up").replace(typed, service).replace("8080", "" + port);
    assertThat(computer.run(0, up)).contains("web is PROTECTED", "127.0.0.1:" + port);
    assertThat(processes())
        .filteredOn(it -> !isMemoryKeeper(it))
        .as("the hosts and two replicas")
        .hasSize(3);
    String boot = exec("cat /proc/sys/kernel/random/boot_id");
    String[] note = fromTutorial("exec").split("'", -1);
    computer.run(0, note[0].strip(), note[1]);

    Computer.Command waiting =
        computer
            .start(
                "exec web -- sh -c",
                "echo $TOKEN >/data/log; echo 0; until [ -e /tmp/go ]; do sleep 0.1; done; seq 30000; exit 7")
            .endInput()
            .awaitOutput("0");
    kill(List.of(computer.awaitProtected("web", "PRIMARY")));
    assertThat(exec("touch /tmp/go; echo primary >>/data/log; cat /data/log").lines())
        .containsExactly("hush-hush", "primary");
    assertThat(waiting.awaitExit(7).lines())
        .containsExactlyElementsOf(
            IntStream.rangeClosed(0, 30_000).mapToObj(Integer::toString).toList());
    assertThat(get(port, "/note")).isEqualTo("still here\n");

    kill(List.of(computer.awaitProtected("web", "BACKUP")));
    assertThat(exec("echo backup >>/data/log; cat /data/log").lines())
        .containsExactly("hush-hush", "primary", "backup");
    assertThat(get(port, "/")).isEqualTo("hello");
    computer.awaitProtected("web", "PRIMARY");
    String shown =
        computer.run(0, fromTutorial("status"))
            + computer.run(0, "status --json")
            + computer.run(0, "logs web");
    assertThat(shown)
        .contains("PROTECTED", "loss of a process only", "its service is running", "vmft: ready")
        .doesNotContain("hush");

    kill(processes());
    assertThat(computer.run(0, "status web")).contains("does NOT ANSWER", "./vmft start web");
    computer.run(0, "start web");
    assertThat(exec("cat /proc/sys/kernel/random/boot_id /data/log"))
        .as("its memory and its data")
        .isEqualTo(boot + "hush-hush\nprimary\nbackup\n");
    assertThat(get(port, "/")).isEqualTo("hello");
    computer.run(0, "snapshot web past.vm --at -1s");
    assertThat(folder.resolve("past.vm.volume")).isNotEmptyFile();
    computer.start("run --from past.vm").awaitMessage("add --discard-writes").awaitExit(2);
    computer.run(2, fromTutorial("remove"));

    computer.run(0, fromTutorial("stop"));
    assertThat(computer.run(0, "status web")).contains("web is STOPPED");
    computer.run(0, "start web");
    assertThat(exec("cat /proc/sys/kernel/random/boot_id")).as("its memory").isEqualTo(boot);

    computer.run(0, "stop web --power-off");
    computer
        .start("run " + service + " --volume /volume:288M -- true")
        .awaitMessage("write --volume /data:288M")
        .awaitExit(2);
    computer.run(3, "run " + service + " -- sh -c", "echo alone >>/data/log; exit 3");
    computer.run(0, "start web");
    assertThat(exec("cat /data/log").lines())
        .containsExactly("hush-hush", "primary", "backup", "alone");

    List<ProcessHandle> running = processes();
    Files.move(folder.resolve("data/vmft"), folder.resolve("data/moved"));
    for (ProcessHandle process : running) {
      process.onExit().get(1, TimeUnit.MINUTES);
    }
  }

  @Test
  @Tag("end-to-end")
  void secondUpFindsTheFirstAndStopKeepsTheMemory() throws Exception {
    Computer.Command first = computer.start("up echo --name talk --memory 16");
    first.awaitOutput("echo: type").type("one").awaitOutput("1: one").awaitMessage("kill -9");

    computer
        .start("up echo --name talk")
        .awaitMessage("talk is running, in process " + first.process().pid())
        .awaitExit(2);
    assertThat(computer.run(0, "status tal")).contains("talk is ");
    assertThat(computer.run(0, "logs tal")).contains("1: one");
    String primary =
        computer.run(0, "status talk").replaceFirst("(?s).*the primary is at (\\S+).*", "$1");
    computer.start("backup --join " + primary).awaitMessage("up NAME --backups").awaitExit(2);
    computer.start("stop tal").awaitMessage("needs the whole name").awaitExit(2);
    computer.run(0, "stop talk");
    first.awaitExit(0);
    assertThat(computer.run(0, "logs talk")).contains("1: one");
    computer.run(2, "remove talk");
    computer.run(2, "remove tal --discard");
    computer.run(2, "remove talk-0123456789abcdef --discard"); // the hash of another machine
    computer.run(0, "start talk");

    computer.start("up talk").type("two").awaitOutput("2: two").type("poweroff").awaitExit(0);
    computer.run(0, "stop talk");
    computer.run(0, "remove talk");
    computer.run(2, "start talk");
  }

  @Test
  @Tag("end-to-end")
  void terminalTellsARebootFromTheLossOfOneReplica() throws Exception {
    Computer.Command up = computer.start("up echo --memory 16 --volume /data:8M");
    up.awaitOutput("echo: type").awaitMessage("kill -9");

    kill(List.of(computer.awaitProtected("echo", "BACKUP")));
    up.awaitMessage("a replica is gone. The machine continues");

    ProcessHandle backup = computer.awaitProtected("echo", "BACKUP");
    up.awaitMessage("its backup is process " + backup.pid());
    kill(List.of(computer.awaitProtected("echo", "PRIMARY"), backup));
    up.awaitMessage("its memory with them. It boots again");
  }

  @Test
  void portInUseIsRefusedBeforeAnythingStarts() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      computer
          .start("up kv --detach --publish " + taken.getLocalPort() + ":80")
          .awaitMessage("cannot publish port " + taken.getLocalPort())
          .awaitExit(2);
    }
    computer.start("stop kv").awaitMessage("no machine named 'kv'").awaitExit(2);
  }

  /** The arguments with which the tutorial types this command on one computer. */
  private static String fromTutorial(String command) throws IOException {
    String prompt = "    $ ./vmft ";
    return Files.readAllLines(Release.CLONE.resolve("docs/tutorials/PROTECT.md")).stream()
        .filter(line -> line.startsWith(prompt + command + " "))
        .findFirst()
        .orElseThrow()
        .substring(prompt.length());
  }

  private String exec(String script) throws Exception {
    return computer.run(0, "exec web -- sh -c", script);
  }

  /** The JVMs in the background, which run in the folder of their machine. */
  private List<ProcessHandle> processes() {
    return ProcessHandle.allProcesses()
        .filter(it -> it.info().command().orElse("").endsWith("/java"))
        .filter(it -> workingFolder(it).startsWith(folder.resolve("data")))
        .toList();
  }

  /** Each replica has such a clone of itself, which runs no Java. */
  private static boolean isMemoryKeeper(ProcessHandle process) {
    try {
      return Files.readString(Path.of("/proc/" + process.pid() + "/comm")).equals("vmft-memory\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Path workingFolder(ProcessHandle process) {
    try {
      return Files.readSymbolicLink(Path.of("/proc/" + process.pid() + "/cwd"));
    } catch (IOException e) {
      return Path.of("/"); // it has ended
    }
  }

  private static void kill(List<ProcessHandle> processes) {
    processes.forEach(ProcessHandle::destroyForcibly);
    processes.forEach(process -> process.onExit().join());
  }

  private static String get(int port, String path) throws IOException {
    try (InputStream page = URI.create("http://127.0.0.1:" + port + path).toURL().openStream()) {
      return new String(page.readAllBytes(), UTF_8);
    }
  }
}
