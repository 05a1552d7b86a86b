package vmft.net.netty;

import java.io.IOException;
import java.util.function.Consumer;
import vmft.core.Term;
import vmft.net.TermFrame;
import vmft.packet.FrameSink;

/**
 * A machine's cable to a switch in its own process. It saves the socket and the two threads of a
 * {@link SwitchClient}. Thread-safe.
 */
public final class LocalCable implements FrameSink, AutoCloseable {
  private final SwitchServer.LocalPort port;

  /**
   * @param frames receives each frame with the switch's lock; must neither block nor send
   * @throws IOException if all ports are in use
   */
  public LocalCable(SwitchServer server, Consumer<byte[]> frames) throws IOException {
    port = server.attach("the machine", frames);
  }

  @Override
  public boolean send(byte[] frame) {
    boolean isSent = sendLater(frame);
    flush();
    return isSent;
  }

  /** Drops frames that show a term, because a guest must not fence. */
  @Override
  public boolean sendLater(byte[] frame) {
    boolean isAllowed = !TermFrame.matches(frame);
    if (isAllowed) {
      port.receiveLater(frame);
    }
    return isAllowed;
  }

  @Override
  public void flush() {
    port.flush();
  }

  @Override
  public boolean isConnected() {
    return true;
  }

  @Override
  public void showTerm(Term term) {
    port.receive(TermFrame.encode(term));
  }

  @Override
  public void close() {
    port.close();
  }
}
