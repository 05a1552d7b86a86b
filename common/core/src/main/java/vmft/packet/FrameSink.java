package vmft.packet;

import vmft.core.Term;

/** Takes the frames of a machine or host, usually a cable to the switch. */
@FunctionalInterface
public interface FrameSink {

  /**
   * Queues a frame without waiting.
   *
   * @param frame must not be changed afterwards
   * @return false if the frame was dropped at once; true does not guarantee delivery
   */
  boolean send(byte[] frame);

  /**
   * Sends a frame as {@link #send} does, but lets it wait for {@link #flush} to share a system
   * call.
   */
  default boolean sendLater(byte[] frame) {
    return send(frame);
  }

  /** Sends the frames that wait. */
  default void flush() {}

  /** Whether frames reach the other end now. */
  default boolean isConnected() {
    return false;
  }

  /** Refines {@link #isConnected}, for a cable that asks the network beyond its other end. */
  default Contact contact() {
    return Contact.of(isConnected());
  }

  /** Shows a term to the switch, which then drops frames from replicas with earlier ones. */
  default void showTerm(Term term) {}
}
