package vmft.debug;

import java.io.EOFException;
import java.io.IOException;
import java.io.PushbackInputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import vmft.core.Daemon;
import vmft.tls.Owner;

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

  /** Waits for the next gdb of this user. */
  public Connection accept() throws IOException {
    Socket socket = server.accept();
    while (!Owner.hasOpened(socket)) {
      socket.close();
      socket = server.accept();
    }
    socket.setTcpNoDelay(true);
    return new Connection(socket);
  }

  @Override
  public void close() throws IOException {
    server.close();
  }

  /** Notices that gdb is gone while the guest runs: {@link #available} fails then. */
  private static final class Probed extends PushbackInputStream {
    /** Each probe takes a millisecond. */
    private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final Socket socket;
    private long probedAt = System.nanoTime();

    Probed(Socket socket) throws IOException {
      super(socket.getInputStream());
      this.socket = socket;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
      try {
        return super.read(into, from, Math.min(length, Math.max(1, super.available())));
      } finally {
        probedAt = System.nanoTime();
      }
    }

    @Override
    public int available() throws IOException {
      if (System.nanoTime() - probedAt > PERIOD_NANOS && super.available() == 0) {
        probe();
        probedAt = System.nanoTime();
      }
      return super.available();
    }

    private void probe() throws IOException {
      socket.setSoTimeout(1);
      try {
        int next = read();
        if (next < 0) {
          throw new EOFException("the connection has ended");
        }
        unread(next);
      } catch (SocketTimeoutException e) {
        // gdb is there, and silent
      } finally {
        socket.setSoTimeout(0);
      }
    }
  }

  /** Supplies the debugger while gdb waits. */
  @FunctionalInterface
  interface Opener {
    Debugger open() throws IOException;
  }

  /** A gdb that is there. */
  public static final class Connection implements AutoCloseable {
    /** gdb gives up when it has heard nothing for two seconds. */
    private static final long PATIENCE_MILLIS = 500;

    private final Socket socket;
    private final GdbPackets packets;
    private boolean waits = true;

    private Connection(Socket socket) throws IOException {
      this.socket = socket;
      this.packets = new GdbPackets(new Probed(socket), socket.getOutputStream());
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

    /** Waits for gdb's first packet, and leaves it to the server. */
    boolean beginsWithContinue() throws IOException {
      boolean continues = "c".equals(packets.peek());
      if (continues) {
        stopWaiting(); // gdb has no timeout while the guest runs
      }
      return continues;
    }

    /** See {@link GdbPackets#isInterruptPending}. */
    boolean isInterruptPending() {
      return packets.isInterruptPending();
    }

    /**
     * Answers gdb until it is gone.
     *
     * @param problems receives a line if the connection fails, or a change is refused
     * @return false if gdb asked to end the machine
     */
    public boolean serve(Debugger debugger, Consumer<String> problems) {
      return serve(() -> debugger, problems, server -> {});
    }

    boolean serve(Opener opener, Consumer<String> problems, Consumer<GdbServer> started) {
      return serve(opener, MachineInferior::new, problems, started);
    }

    boolean serve(
        Opener opener,
        Function<Debugger, Inferior> inferior,
        Consumer<String> problems,
        Consumer<GdbServer> started) {
      try {
        Debugger debugger = opener.open();
        stopWaiting();
        try {
          GdbServer server = new GdbServer(debugger, inferior.apply(debugger), packets, problems);
          started.accept(server);
          return server.serve();
        } finally {
          debugger.interruptWhen(() -> false);
        }
      } catch (IOException e) {
        problems.accept("gdb is gone: " + e.getMessage());
        return true;
      }
    }

    @Override
    public void close() throws IOException {
      stopWaiting();
      socket.close();
    }
  }
}
