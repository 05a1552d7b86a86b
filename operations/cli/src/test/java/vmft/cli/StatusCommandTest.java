package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.control.ControlSocket;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.core.MachineId;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.replica.ReplicaStatus;

/** What operators read about running machines, and how commands reach them. */
@Tag("slow")
class StatusCommandTest {
  private static final long PROCESS = ProcessHandle.current().pid();
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final String PROTECT = "./vmft backup kv --join 127.0.0.1:7200";

  private volatile ReplicaState state = ReplicaState.PRIMARY;
  private volatile String clientsWait;
  private volatile long logBytes = 5;
  private volatile String weakness;
  private volatile double cpuShare = 1;
  private volatile ReplicaStatus.Tolerance tolerance = ReplicaStatus.Tolerance.NONE;

  @Test
  void firstLineAnswersWhetherTheMachineIsProtected() throws IOException {
    try (ControlSocket socket = listen()) {
      assertThat(vmft("status", "test-1").lines()) // other machines may be too busy to answer
          .anyMatch(line -> line.startsWith("test-1 is PROTECTED since "));
      state = ReplicaState.UNPROTECTED;
      assertThat(vmft("status", "test-1").lines())
          .anyMatch(line -> line.matches("test-1 is NOT PROTECTED since [0-9:]{8}: the reason\\."))
          .contains("    " + PROTECT);
    }
    assertThat(vmft("status", "test-1")).contains("no machine named 'test-1'");
  }

  @Test
  void backupThatCouldNotTakeOverIsNamed() throws IOException {
    weakness = "the backup does not reach the disk";
    try (ControlSocket socket = listen()) {
      assertThat(vmft("status", "test-1"))
          .containsPattern("PROTECTED since [0-9:]{8}, but the backup does not reach the disk\\.");
    }
  }

  @Test
  void clientsThatWaitComeFirst() throws IOException {
    clientsWait = "the backup is slow";
    try (ControlSocket socket = listen()) {
      assertThat(vmft("status", "test-1").lines())
          .startsWith(
              "test-1 is PAUSED: clients wait, because the backup is slow.",
              "  To continue without the backup: ./vmft unprotect test-1")
          .anyMatch(line -> line.startsWith("test-1 is PROTECTED since "));
    }
  }

  @Test
  void guestThatWaitsForANewBackupIsCalledSlow() throws IOException {
    state = ReplicaState.ADDING_BACKUP;
    try (ControlSocket socket = listen()) {
      cpuShare = 0.85;
      assertThat(vmft("status", "test-1")).doesNotContain("slowed down");
      cpuShare = 0.05;
      assertThat(vmft("status", "test-1").lines())
          .contains(
              "    WARNING: the guest is slowed down to 5 % of its speed until a backup has caught up");
    }
  }

  @Test
  void refusedChangeNamesTheReason() throws IOException {
    try (ControlSocket socket = listen()) {
      assertThat(vmft("failover", "test")).contains("test-1 is unchanged: not now");
    }
  }

  @Test
  void emptyOrAmbiguousNameChangesNoMachine() throws IOException {
    try (ControlSocket first = listen("test-1");
        ControlSocket second = listen("test-12")) {
      assertThat(vmft("failover", ""))
          .contains("the name of the machine is empty. Machines: ", "test-1, test-12");
      assertThat(vmft("suspend", " ", "x.vm")).contains("the name of the machine is empty");
      assertThat(vmft("unprotect", "test"))
          .contains(
              "several machines have names that begin with 'test'; choose one of test-1, test-12");
      assertThat(vmft("unprotect", "test-1")).contains("test-1 is unchanged: not now");
    }
  }

  @Test
  void wholeNameMeansTheSameMachineInEachCommand() throws IOException {
    String id = MachineId.create("same").name();
    try (ControlSocket meant = listen(id);
        ControlSocket longer = listen("same-2")) {
      for (String name : List.of("same", id)) {
        assertThat(vmft("status", name)).contains(id + " is PROTECTED").doesNotContain("same-2 ");
        for (String command : List.of("failover", "unprotect", "reprotect")) {
          assertThat(vmft(command, name)).contains(id + " is unchanged: not now");
        }
        for (String command : List.of("snapshot", "suspend")) {
          assertThat(vmft(command, name, "x.vm")).contains(id + " is unchanged: not now");
        }
        assertThat(vmft("logs", name)).contains("the console of same is the terminal");
        assertThat(vmft("exec", name, "true")).contains(name + " has no services");
        assertThat(vmft("stop", name)).contains(id + " was started by hand");
      }
    }
  }

  @Test
  void psShowsTheHashOfAMachineThatWasStartedByHand() throws IOException {
    String id = MachineId.create("same").name();
    try (ControlSocket socket = listen(id)) {
      assertThat(vmft("ps")).containsPattern(id + " +PROTECTED");
    }
  }

  @Test
  void beginningOfANameDestroysNothing() throws IOException {
    try (ControlSocket socket = listen("lonely")) {
      for (String saves : List.of("snapshot", "suspend")) {
        assertThat(vmft(saves, "lone", "x.vm")).contains("lonely is unchanged: not now");
      }
      assertThat(
              List.of(
                  vmft("stop", "lone"),
                  vmft("remove", "lone", "--discard"),
                  vmft("exec", "lone", "true")))
          .allMatch(it -> it.contains("needs the whole name. Machines: lonely"));
    }
  }

  @Test
  void fileThatCannotBeWrittenIsRefusedBeforeTheMachineIsAsked() throws IOException {
    try (ControlSocket socket = listen()) {
      assertThat(vmft("suspend", "test-1", "/no/such/folder/x.vm"))
          .contains("cannot write /no/such/folder/x.vm; name a file in a folder that exists")
          .doesNotContain("not now");
    }
  }

  @Test
  void showsHowLongASilentHostIsTolerated() throws IOException {
    try (ControlSocket socket = listen()) {
      assertThat(vmft("status", "test-1")).as("of an earlier release").doesNotContain("tolerated");
      tolerance = new ReplicaStatus.Tolerance(2_800_000_000L, 0);
      assertThat(vmft("status", "test-1")).contains("a silent host is tolerated for 2800 ms\n");
      tolerance = new ReplicaStatus.Tolerance(2_800_000_000L, 3_000_000_000L);
      assertThat(vmft("status", "test-1")).contains("for 2800 ms (--max-silence 3000)");
      assertThat(vmft("status", "test-1", "--json"))
          .contains("\"silenceLimitNanos\" : 2800000000", "\"maxSilenceNanos\" : 3000000000");
    }
  }

  @Test
  void logRateIsNotNegativeAfterATakeover() throws IOException {
    logBytes = 1_000_000;
    try (ControlSocket socket = listen()) {
      assertThat(vmft("status", "test-1")).containsPattern("term 1, [0-9,]+ kB of log");
    }
  }

  @Test
  void deletedSocketComesBack() throws IOException {
    try (ControlSocket socket = listen()) {
      try (Stream<Path> files = Files.list(folder())) {
        for (Path file :
            files.filter(it -> it.getFileName().toString().startsWith(PROCESS + "-")).toList()) {
          Files.delete(file);
        }
      }
      ControlSocket.ask(PROCESS, ReplicaRequest.STATUS, PATIENCE);
    }
  }

  /** systemd-tmpfiles recognizes living sockets by the name to which they were bound. */
  @Test
  void socketHasTheNameToWhichItWasBound() throws IOException {
    try (ControlSocket socket = listen();
        Stream<Path> files = Files.list(folder())) {
      String own =
          files
              .map(Path::toString)
              .filter(it -> it.contains("/" + PROCESS + "-"))
              .findAny()
              .orElseThrow();
      assertThat(Files.readString(Path.of("/proc/net/unix"))).contains(own);
    }
  }

  @Test
  void frozenProcessDoesNotBlockCommands() throws IOException {
    Path frozen = folder().resolve("1-frozen.sock");
    List<SocketChannel> waiting = new ArrayList<>();
    try (ControlSocket socket = listen();
        ServerSocketChannel neverAccepts =
            ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(frozen), 1)) {
      for (int i = 0; i < 2; i++) {
        waiting.add(SocketChannel.open(UnixDomainSocketAddress.of(frozen)));
      }
      assertThat(vmft("status", "test-1"))
          .contains("process 1 does not answer", "test-1 is PROTECTED");
    } finally {
      Files.delete(frozen);
      for (SocketChannel connection : waiting) {
        connection.close();
      }
    }
  }

  @Test
  void socketOfDeadProcessIsRemoved() throws IOException {
    try (ControlSocket socket = listen()) {
      Path folder = folder();
      Path dead = folder.resolve("1-dead.sock");
      ServerSocketChannel.open(StandardProtocolFamily.UNIX)
          .bind(UnixDomainSocketAddress.of(dead))
          .close();
      assertThat(dead).exists();
      vmft("status");
      assertThat(dead).doesNotExist();
    }
  }

  private static Path folder() throws IOException {
    String user = Files.getOwner(Path.of("/proc/self")).getName();
    return Path.of("/tmp", "vmft-" + user);
  }

  private ControlSocket listen() throws IOException {
    return listen("test-1");
  }

  private ControlSocket listen(String machine) throws IOException {
    ControlSocket socket =
        new ControlSocket(
            request -> report(machine, request.equals(ReplicaRequest.STATUS) ? null : "not now"),
            mail -> mail);
    socket.start();
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (ControlSocket.findReplicas(PATIENCE, silent -> {}).stream()
        .noneMatch(it -> it.machine().equals(machine))) {
      assertThat(System.nanoTime()).as("%s does not listen", machine).isLessThan(deadline);
    }
    return socket;
  }

  private ReplicaReport report(String machine, String obstacle) {
    logBytes = Math.max(5, logBytes / 2);
    ReplicaStatus status =
        new ReplicaStatus(
            state,
            "the reason",
            null,
            state == ReplicaState.PRIMARY,
            1,
            new ReplicaStatus.Pace(2, 3, cpuShare, 0),
            new ReplicaStatus.Log(4, logBytes, 8),
            new ReplicaStatus.Pending(6, 7, 9),
            ReplicaStatus.Work.NONE,
            machine,
            1,
            false,
            clientsWait,
            weakness,
            tolerance,
            Roster.UNKNOWN);
    return new ReplicaReport(
        obstacle,
        0,
        machine,
        PROCESS,
        "127.0.0.1:7200",
        "127.0.0.1:7201",
        PROTECT,
        false,
        0,
        null,
        status,
        null,
        null,
        null,
        null,
        null,
        0);
  }

  /** Runs a command in this process; returns what it prints. */
  private static String vmft(String... arguments) {
    StringWriter out = new StringWriter();
    PrintWriter printer = new PrintWriter(out, true);
    Main.commandLineFor(arguments).setOut(printer).setErr(printer).execute(arguments);
    return out.toString();
  }
}
