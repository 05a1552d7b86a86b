package vmft.packet;

import java.util.function.Predicate;
import vmft.core.Term;

/**
 * A cable that gets only the frames which something on this host has not taken.
 *
 * @param takes sees each frame
 */
public record FilteredSink(FrameSink cable, Predicate<byte[]> takes) implements FrameSink {
  @Override
  public boolean send(byte[] frame) {
    return takes.test(frame) || cable.send(frame);
  }

  @Override
  public boolean sendLater(byte[] frame) {
    return takes.test(frame) || cable.sendLater(frame);
  }

  @Override
  public void flush() {
    cable.flush();
  }

  @Override
  public boolean isConnected() {
    return cable.isConnected();
  }

  @Override
  public Contact contact() {
    return cable.contact();
  }

  @Override
  public void showTerm(Term term) {
    cable.showTerm(term);
  }
}
