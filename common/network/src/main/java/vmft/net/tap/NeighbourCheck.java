package vmft.net.tap;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.net.address.CardFilter;
import vmft.net.address.IpAddress;
import vmft.net.address.Lan;
import vmft.net.address.Neighbours;
import vmft.net.address.SharedCard;
import vmft.packet.Contact;
import vmft.packet.MacAddress;

/** Connects {@link Neighbours} to a card of this host. Thread-safe; one thread calls the check. */
final class NeighbourCheck implements AutoCloseable {
  /** Wait for the first answers, so that a new replica does not count as cut off for a tick. */
  private static final long FIRST_ANSWER_MILLIS = 50;

  /** Frames to read at once. A flood must not hold up a replica that announces its address. */
  private static final int MAX_FRAMES = 4096;

  /** The bytes to read of a frame, which hold the headers and the signature of any message. */
  private static final int FRAME_BYTES = 128;

  /** Ticks between two looks at the neighbours that the kernel knows. */
  private static final int TABLE_TICKS = 10;

  private static final int CLOSED = -1;

  private final Lan lan;
  private final Neighbours neighbours = new Neighbours();
  private int socket = CLOSED;
  private int index;
  private MacAddress mac;
  private boolean closed;
  private int ticks;
  private volatile Finding finding = new Finding(Contact.UNPROVEN, Optional.empty(), false);

  /**
   * @param routerWasThere whether the router has ever answered
   */
  record Finding(Contact contact, Optional<IpAddress> silentRouter, boolean routerWasThere) {
    /** Why clients cannot reach the card. */
    Optional<String> obstacle() {
      return Optional.of("no router or neighbour answers").filter(it -> contact == Contact.NONE);
    }

    /** That only the router is silent, in one line. */
    Optional<String> warning() {
      return silentRouter
          .filter(it -> contact != Contact.NONE)
          .map("the router %s is silent, so only clients in its subnet are served"::formatted);
    }

    /** The warning, if clients may have been using that router. */
    Optional<String> gap() {
      return warning().filter(it -> routerWasThere);
    }
  }

  /**
   * @param lan of the guest; it has no addresses if they are unknown
   */
  NeighbourCheck(Lan lan) {
    this.lan = lan;
  }

  /** The result of the last check. */
  Finding finding() {
    return finding;
  }

  /**
   * Call it every {@link SharedCard#TICK_MILLIS}.
   *
   * @param client the sender of the machine's last packet
   * @throws Errno if the card is gone
   */
  Finding check(NetworkDevice card, Optional<IpAddress> client) throws InterruptedException {
    if (!listenAt(card)) {
      finding = new Finding(Contact.UNKNOWN, Optional.empty(), false);
      return finding;
    }
    tick(ticks++ % TABLE_TICKS == 0 ? HostNetwork.neighboursAt(card) : List.of(), client);
    if (finding.contact.isWorseThan(Contact.NO_HOST)) {
      Thread.sleep(FIRST_ANSWER_MILLIS);
    }
    return judge();
  }

  /** Follows the card's settings. Returns false without the right to ask. */
  boolean listenAt(NetworkDevice card) {
    Bridge bridge = new Bridge(card);
    Neighbours.Card settings =
        new Neighbours.Card(
            card.macAddress(),
            HostNetwork.subnetsOf(card, lan.addresses()),
            lan.routers().stream().findFirst().or(() -> HostNetwork.routes().routerAt(card.name())),
            bridge.exists() ? bridge.devicesInside() : Set.of());
    return use(card.index(), settings);
  }

  private synchronized boolean use(int cardIndex, Neighbours.Card settings) {
    neighbours.onCard(settings);
    if (!closed && (socket == CLOSED || cardIndex != index || !settings.mac().equals(mac))) {
      closeSocket();
      index = cardIndex;
      mac = settings.mac();
      try {
        socket = Linux.packetSocket();
        CardSockets.listen(socket, index, CardFilter.ofNeighbourMessages(mac));
      } catch (Errno e) {
        closeSocket();
      }
    }
    return socket != CLOSED;
  }

  private synchronized void tick(List<IpAddress> ofKernel, Optional<IpAddress> client) {
    receive();
    ofKernel.forEach(neighbours::suggest);
    for (byte[] frame : neighbours.onTick(client, AddressPort.now())) {
      try {
        Libc.WRITE.require(socket, frame, frame.length);
      } catch (Errno e) {
        // The card is down, or its queue is full. No answer comes.
      }
    }
  }

  private synchronized Finding judge() {
    receive();
    finding =
        new Finding(
            neighbours.contact(), neighbours.silentRouter(), neighbours.routerHasAnswered());
    return finding;
  }

  /** Includes what other processes have sent up to this moment. Does not block. */
  synchronized SharedCard.Load load() {
    receive();
    return neighbours.load(AddressPort.now());
  }

  private void receive() {
    try {
      for (int i = 0; i < MAX_FRAMES && socket != CLOSED; i++) {
        byte[] frame = new byte[FRAME_BYTES];
        Libc.READ.require(socket, frame, frame.length);
        neighbours.onFrame(frame, AddressPort.now());
      }
    } catch (Errno e) {
      // No frame waits, or the card was down.
    }
  }

  private void closeSocket() {
    if (socket != CLOSED) {
      Libc.CLOSE.require(socket);
      socket = CLOSED;
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    closeSocket();
  }
}
