package vmft.debug;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.function.Consumer;
import vmft.core.Daemon;

/** Waits for gdb on this computer. One gdb at a time can look at a machine. */
public final class GdbListener implements AutoCloseable {
  private final ServerSocket server;

  /**
   * @param port 0 for a free one
   */
  public GdbListener(int port) throws IOException {
    server = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }

  public int port() {
    return server.getLocalPort();
  }

  /** Waits for the next gdb. */
  public Connection accept() throws IOException {
    Socket socket = server.accept();
    socket.setTcpNoDelay(true);
    return new Connection(socket);
  }

  @Override
  public void close() throws IOException {
    server.close();
  }

  /** A gdb that is there. */
  public static final class Connection implements AutoCloseable {
    /** gdb gives up when it has heard nothing for two seconds. */
    private static final long PATIENCE_MILLIS = 500;

    private final Socket socket;
    private boolean waits = true;

    private Connection(Socket socket) {
      this.socket = socket;
      Daemon.start("gdb-waits", this::keepPatient);
    }

    /** Acknowledges what gdb has asked, until the machine is ready to answer. */
    private synchronized void keepPatient() {
      try {
        while (waits) {
          socket.getOutputStream().write('+');
          wait(PATIENCE_MILLIS);
        }
      } catch (IOException | InterruptedException e) {
        waits = false; // gdb is gone, which the server will notice
      }
    }

    private synchronized void stopWaiting() {
      waits = false;
      notifyAll();
    }

    /**
     * Answers gdb until it is gone.
     *
     * @param problems receives a line if the connection fails
     * @return false if gdb asked to end the machine
     */
    public boolean serve(Debugger debugger, Consumer<String> problems) {
      stopWaiting();
      try {
        GdbPackets packets = new GdbPackets(socket.getInputStream(), socket.getOutputStream());
        return new GdbServer(debugger, packets).serve();
      } catch (IOException e) {
        problems.accept("gdb is gone: " + e.getMessage());
        return true;
      } finally {
        debugger.interruptWhen(() -> false);
      }
    }

    @Override
    public void close() throws IOException {
      stopWaiting();
      socket.close();
    }
  }
}
