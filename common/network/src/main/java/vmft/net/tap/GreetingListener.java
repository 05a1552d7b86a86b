package vmft.net.tap;

import java.util.HashMap;
import java.util.Map;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.net.address.CardFilter;
import vmft.net.address.Hearing;
import vmft.packet.MacAddress;

/** Connects a {@link Hearing} to a card, for as long as the process runs. Thread-safe. */
final class GreetingListener {
  /** Frames to read at one look. The socket holds fewer, so this limits only a flood. */
  private static final int MAX_FRAMES = 4096;

  /** The bytes to read of a frame, which hold the headers and the signature of any message. */
  private static final int FRAME_BYTES = 128;

  /** The listeners, by the name of their card. */
  private static final Map<String, GreetingListener> ALL = new HashMap<>();

  private final int index;
  private final int socket;
  private final Hearing hearing = new Hearing();

  private GreetingListener(NetworkDevice card) {
    index = card.index();
    socket = Linux.packetSocket();
    try {
      CardSockets.listen(socket, index, CardFilter.ofNeighbourMessages(card.macAddress()));
    } catch (Errno e) {
      Libc.CLOSE.require(socket);
      throw e;
    }
  }

  /** See {@link Hearing#isCutOff}. False without the right to listen. */
  static synchronized boolean isCutOff(NetworkDevice card) {
    try {
      GreetingListener known = ALL.get(card.name());
      if (known != null && known.index != card.index()) { // the card was created anew
        Libc.CLOSE.require(ALL.remove(card.name()).socket);
      }
      return ALL.computeIfAbsent(card.name(), it -> new GreetingListener(card))
          .look(card.macAddress());
    } catch (Errno e) {
      return false;
    }
  }

  private boolean look(MacAddress own) {
    try {
      for (int i = 0; i < MAX_FRAMES; i++) {
        byte[] frame = new byte[FRAME_BYTES];
        Libc.READ.require(socket, frame, frame.length);
        hearing.onFrame(frame, own, AddressPort.now());
      }
    } catch (Errno e) {
      // No frame waits, or the card was down.
    }
    return hearing.isCutOff(AddressPort.now());
  }
}
