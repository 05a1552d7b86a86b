package vmft.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
@Tag("slow")
class MemoryKeeperTest {
  private Process process;
  private Socket connection;
  private ProcessHandle keeper;

  /** Connects to the test and waits to be killed. */
  static final class Replica {
    public static void main(String[] port) throws IOException {
      try (Socket connection =
          new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(port[0]))) {
        MemoryKeeper.start();
        connection.getOutputStream().write(1);
        connection.getInputStream().read();
      }
    }
  }

  @BeforeEach
  @Timeout(300)
  void startReplica() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      process =
          new ProcessBuilder(
                  ProcessHandle.current().info().command().orElse("java"),
                  "-cp",
                  System.getProperty("java.class.path"),
                  Replica.class.getName(),
                  Integer.toString(server.getLocalPort()))
              .inheritIO()
              .start();
      connection = server.accept();
    }
    assertThat(connection.getInputStream().read()).isEqualTo(1);
    keeper = process.children().findFirst().orElseThrow();
    Path name = Path.of("/proc/" + keeper.pid() + "/comm");
    while (!Files.readString(name).strip().equals(MemoryKeeper.NAME)) {
      TimeUnit.MILLISECONDS.sleep(1); // it takes its name when it has closed its files
    }
  }

  @AfterEach
  void end() throws IOException {
    keeper.destroyForcibly();
    process.destroyForcibly();
    connection.close();
  }

  @Test
  void killedReplicaClosesItsConnectionsBeforeItsMemoryIsFree() throws Exception {
    signal("STOP"); // now it cannot free the memory

    process.destroyForcibly();

    assertThat(endOfStream()).isTrue();
    assertThat(keeper.isAlive()).isTrue();
    signal("CONT");
    keeper.onExit().get(30, TimeUnit.SECONDS);
  }

  @Test
  void killingTheKeeperKillsTheReplica() throws Exception {
    keeper.destroyForcibly();

    assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
    assertThat(endOfStream()).isTrue();
  }

  @Test
  void keeperBlocksSignalsSoThatTheReplicaCanHandleThem() throws Exception {
    signal("TERM");

    process.destroy();

    assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as("ended by SIGTERM, not SIGKILL").isEqualTo(128 + 15);
    keeper.onExit().get(30, TimeUnit.SECONDS);
  }

  private boolean endOfStream() throws IOException {
    try {
      return connection.getInputStream().read() == -1;
    } catch (SocketException e) {
      return true; // reset by peer
    }
  }

  /** Uses the shell's built-in kill, because not every system has the program. */
  private void signal(String name) throws IOException, InterruptedException {
    String command = "kill -" + name + " " + keeper.pid();
    assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
  }
}
