package vmft.net.tap;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.linux.Errno;
import vmft.net.address.AddressWatch;
import vmft.net.address.IpAddress;
import vmft.net.address.Lan;
import vmft.net.address.Refusals;
import vmft.net.address.SharedCard;
import vmft.packet.Contact;
import vmft.packet.MacAddress;

/** A replica's cable to the network of its host, through a {@link SharedCard}. Thread-safe. */
public final class AddressPort implements HostPort, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger("vmft.network");
  private static final int PROBES = 3;
  private static final long PROBE_MILLIS = 60;

  /** Duration of the warning about lost frames, so that an operator sees it after a slow upload. */
  private static final long LOSS_WARNING_MILLIS = 600_000;

  /** A machine has two addresses at most, so more would be repetitions. */
  private static final int MAX_LESSONS = 16;

  private final List<IpAddress> addresses;
  private final int mtu;
  private final SharedCard shared;
  private final NeighbourCheck neighbours;
  private final List<FirewallCheck> firewalls;
  private final List<Thread> threads = new ArrayList<>();

  /**
   * The addresses that wait to enter the host's neighbour table. Changing that can block, which a
   * replica must not.
   */
  private final BlockingQueue<IpAddress> lessons = new ArrayBlockingQueue<>(MAX_LESSONS);

  private volatile CardSockets sockets;
  private volatile Optional<String> fault = Optional.empty();
  private volatile Optional<String> losses = Optional.empty();
  private boolean closed;

  // Confined to the thread that watches
  private long lostFrames;
  private long lostAt;

  private AddressPort(MacAddress guest, Lan lan, Consumer<byte[]> frames) {
    addresses = lan.addresses();
    mtu = lan.mtu();
    neighbours = new NeighbourCheck(lan);
    NetworkDevice card = findCard();
    shared = new SharedCard(guest, addresses, hostAt(card), new Wires(frames), now());
    firewalls = addresses.stream().map(FirewallCheck::new).toList();
    try {
      var _ = neighbours.listenAt(card); // the first announcement needs the host's load
      plugInto(card);
    } catch (Errno e) {
      neighbours.close();
      throw e;
    }
  }

  /**
   * Listens at the card whose network has the addresses. The port passes no frames before {@link
   * #showTerm}.
   *
   * @param frames receives the guest's frames, on any thread; must neither block nor close
   * @throws IOException if that is impossible; one line for the user
   */
  public static AddressPort open(MacAddress guest, Lan lan, Consumer<byte[]> frames)
      throws IOException {
    if (!HostNetwork.mayShareCard()) {
      throw new IOException("--address: vmft " + Refusals.LACKS_RIGHTS);
    }
    try {
      AddressPort port = new AddressPort(guest, lan, frames);
      port.threads.add(Daemon.start("address-watch", port::watch));
      port.threads.add(Daemon.start("address-tick", port::tickAndTeach));
      port.firewalls.forEach(it -> port.threads.add(Daemon.start("address-ping", it)));
      return port;
    } catch (IllegalArgumentException | Errno e) {
      throw new IOException("--address: " + e.getMessage(), e);
    }
  }

  static long now() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  private NetworkDevice findCard() {
    return new NetworkDevice(HostNetwork.routes().deviceFor(addresses));
  }

  private static SharedCard.Host hostAt(NetworkDevice card) {
    return new SharedCard.Host(card.macAddress(), HostNetwork.addressesOf(card));
  }

  private synchronized void plugInto(NetworkDevice card) {
    if (closed) {
      return;
    }
    CardSockets old = sockets;
    sockets = new CardSockets(card, addresses);
    if (old != null) {
      old.close();
    }
    sockets.start(mtu, frame -> shared.fromNetwork(frame, now()));
  }

  /** Asks the network for a moment. Returns one line if another device has an address. */
  public Optional<String> probe() throws InterruptedException {
    long deadline = now() + SharedCard.ROOM_TIMEOUT_MILLIS;
    for (int sent = 0; sent < PROBES; ) {
      if (neighbours.load().leavesRoom() || now() >= deadline) {
        shared.probe();
        sent++;
      }
      Thread.sleep(PROBE_MILLIS);
    }
    return rival();
  }

  private Optional<String> rival() {
    return shared.rival(now()).map(it -> Refusals.inUse(it.address(), it.mac()));
  }

  @Override
  public boolean send(byte[] frame) {
    return shared.fromGuest(frame, now());
  }

  @Override
  public void showTerm(Term term) {
    shared.onTerm(term.number(), now());
  }

  @Override
  public boolean isConnected() {
    return fault.isEmpty();
  }

  @Override
  public Contact contact() {
    return isConnected() ? neighbours.finding().contact() : Contact.NONE;
  }

  @Override
  public Optional<String> gap() {
    if (!shared.isLive() && firewalls.stream().allMatch(it -> it.watch.isSilent())) {
      return Optional.of(
          "%s does not answer the backup's host, so clients may not reach it either. Check the guest's network, and the filters of the primary's switch port"
              .formatted(addresses.get(0)));
    }
    return neighbours.finding().gap();
  }

  @Override
  public Optional<String> warning() {
    return fault
        .or(this::rival)
        .or(() -> losses)
        .or(() -> neighbours.finding().warning())
        .or(() -> firewalls.stream().flatMap(it -> it.warning().stream()).findFirst());
  }

  private void tickAndTeach() {
    long tickAt = now();
    while (true) {
      if (now() >= tickAt) {
        shared.onTick(now());
        if (shared.suspectsSuccessor(now()) && neighbours.load().leavesRoom()) {
          shared.probe();
        }
        tickAt = now() + SharedCard.TICK_MILLIS;
      }
      try {
        IpAddress address = lessons.poll(tickAt - now(), TimeUnit.MILLISECONDS);
        if (address != null) {
          HostNetwork.learn(address, sockets.card());
        }
      } catch (Errno e) {
        // The card is down. The host asks again when it is up.
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private void watch() {
    Optional<String> reported = Optional.empty();
    try {
      while (true) {
        long next = now() + SharedCard.TICK_MILLIS;
        fault = check();
        countLosses();
        Optional<String> found = warning();
        if (!found.equals(reported)) {
          found.ifPresent(it -> LOG.warn("The machine's address: {}.", it));
          reported = found;
        }
        Thread.sleep(Math.max(1, next - now()));
      }
    } catch (InterruptedException e) {
      // closed
    }
  }

  /** The LRO of some cards, such as Mellanox's, makes frames that no packet socket gets. */
  private void countLosses() {
    long lost = sockets.lostFrames();
    if (lost > lostFrames) {
      lostAt = now();
      losses = Optional.of(Refusals.joinsFrames(sockets.card().name()));
    } else if (now() - lostAt > LOSS_WARNING_MILLIS) {
      losses = Optional.empty();
    }
    lostFrames = lost;
  }

  /** Follows changes of the host's network. Returns why clients cannot reach the card. */
  private Optional<String> check() throws InterruptedException {
    try {
      if (sockets.isStale()) {
        plugInto(findCard());
      }
      NetworkDevice card = sockets.card();
      SharedCard.Host host = hostAt(card);
      if (!card.isRunning()) {
        return Optional.of(card.name() + " is down or has no cable");
      }
      if (host.addresses().stream().noneMatch(IpAddress::isUnicast) && !findCard().equals(card)) {
        plugInto(findCard()); // the card has become part of a bond or bridge
        return fault;
      }
      shared.onHost(host, now());
      return neighbours.check(card, shared.client()).obstacle();
    } catch (IllegalArgumentException | Errno e) {
      return Optional.of("the host has no interface in the network of " + addresses.get(0));
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    sockets.close();
    neighbours.close();
    threads.forEach(Thread::interrupt);
  }

  private final class Wires implements SharedCard.Wires {
    private final Consumer<byte[]> guest;

    Wires(Consumer<byte[]> guest) {
      this.guest = guest;
    }

    @Override
    public boolean toNetwork(byte[] frame) {
      return sockets.toNetwork(frame);
    }

    @Override
    public void toGuest(byte[] frame) {
      guest.accept(frame);
    }

    @Override
    public boolean toHost(IpAddress destination, byte[] packet) {
      return sockets.toHost(destination, packet);
    }

    @Override
    public void directHostTo(IpAddress address) {
      var _ = lessons.offer(address);
    }

    @Override
    public SharedCard.Load load() {
      return neighbours.load();
    }
  }

  /** Carries out the steps of an {@link AddressWatch} while the replica is a backup. */
  private final class FirewallCheck implements Runnable {
    private static final int ANSWER_TIMEOUT_MILLIS = 1000;

    /** Interval between two looks for the answer to a question. */
    private static final int POLL_MILLIS = 100;

    final AddressWatch watch = new AddressWatch();
    private final IpAddress address;

    FirewallCheck(IpAddress address) {
      this.address = address;
    }

    Optional<String> warning() {
      return watch.losesPings() && !shared.isLive()
          ? Optional.of(
              "%s does not answer pings from the backup's host; allow that address in the firewalls between the hosts, and in their provider's filter against spoofing"
                  .formatted(address))
          : Optional.empty();
    }

    /** Ends when the replica is live, or the thread is interrupted. */
    @Override
    public void run() {
      try {
        while (!shared.isLive()) {
          if (watch.pingIsNext()) {
            Thread.sleep(watch.onPing(HostNetwork.answersPing(address, ANSWER_TIMEOUT_MILLIS)));
          } else if (neighbours.load().leavesRoomForRoutine()) {
            watch.onQuestion(isAnswered());
          } else {
            Thread.sleep(SharedCard.TICK_MILLIS);
          }
        }
      } catch (InterruptedException e) {
        // closed
      }
    }

    private boolean isAnswered() throws InterruptedException {
      shared.probe();
      for (int waited = 0; waited < ANSWER_TIMEOUT_MILLIS; waited += POLL_MILLIS) {
        Thread.sleep(POLL_MILLIS);
        if (shared.takeAnswer(address)) {
          return true;
        }
      }
      return false;
    }
  }
}
