package vmft.net.address;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.net.address.NeighbourMessage.Kind;
import vmft.packet.Contact;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;
import vmft.testing.HostileInput;

/** Hosts with replicas, a router and clients at one switch, in virtual time. */
class NeighboursTest {
  private static final long STEP_MILLIS = 10;

  private final Random random = new Random(1);
  private final List<Device> devices = new ArrayList<>();
  private final Deque<Runnable> underWay = new ArrayDeque<>();
  private String network = "192.0.2.";
  private Optional<IpAddress> router = Optional.empty();
  private long now;

  /** Answers questions for its address, as a kernel does. */
  private final class Device {
    final MacAddress mac;
    final IpAddress address;
    final List<Replica> replicas = new ArrayList<>();
    final List<Long> sentAt = new ArrayList<>();
    Set<MacAddress> inside = Set.of();
    Set<Device> apartFrom = Set.of();
    boolean sends = true;
    boolean receives = true;
    boolean greets;

    Device(int number) {
      mac = new MacAddress(number);
      address = ip(network + number);
      devices.add(this);
    }

    /** With {@code vmft host}. */
    Device asHost() {
      greets = true;
      return this;
    }

    void block() {
      sends = false;
      receives = false;
    }

    /**
     * @param sender the socket that does not see this frame; null for none
     */
    void send(byte[] frame, Neighbours sender) {
      sentAt.add(now);
      replicas.stream().filter(it -> it.neighbours != sender).forEach(it -> it.socket.add(frame));
      MacAddress to = EthernetFrame.destinationOf(frame);
      for (Device other : devices) {
        boolean apart = apartFrom.contains(other) || other.apartFrom.contains(this);
        if (sends && !apart && other != this && (to.isMulticast() || to.equals(other.mac))) {
          underWay.add(() -> other.receive(frame));
        }
      }
    }

    void receive(byte[] frame) {
      NeighbourMessage message = NeighbourMessage.parse(frame).orElseThrow();
      boolean asksMe = message.kind() == Kind.QUESTION && message.peer().equals(address);
      boolean forOtherGroup = EthernetFrame.destinationOf(frame).toBytes()[2] == -1 && !asksMe;
      if (!receives || (address.isIpv6() && forOtherGroup)) {
        return;
      }
      replicas.forEach(it -> it.socket.add(frame));
      if (asksMe) {
        NeighbourMessage answer =
            new NeighbourMessage(Kind.ANSWER, mac, address, message.sender(), Optional.empty());
        send(answer.toFrame(message.mac()), null);
      }
    }

    long sentSince(long start) {
      return sentAt.stream().filter(it -> it >= start).count();
    }

    long mostInASecond() {
      return sentAt.stream()
          .mapToLong(start -> sentSince(start) - sentSince(start + 1000))
          .max()
          .orElseThrow();
    }
  }

  /** Reads its socket only when the real one does. */
  private final class Replica implements SharedCard.Wires {
    final Device host;
    final Neighbours neighbours = new Neighbours();
    final Deque<byte[]> socket = new ArrayDeque<>();
    final long phase = random.nextInt(100) * STEP_MILLIS;
    final IpAddress address;
    final SharedCard card;
    final List<Long> announcedAt = new ArrayList<>();
    Optional<IpAddress> client = Optional.empty();

    Replica(Device host) {
      this.host = host;
      int number = 100 + host.replicas.size();
      address = ip(network + number);
      SharedCard.Host own = new SharedCard.Host(host.mac, Set.of(host.address));
      card = new SharedCard(new MacAddress(number), List.of(address), own, this, now);
      Subnet subnet = new Subnet(host.address, address.isIpv6() ? 64 : 24);
      neighbours.onCard(new Neighbours.Card(host.mac, List.of(subnet), router, host.inside));
      host.replicas.add(this);
    }

    void step() {
      if ((now + phase) % SharedCard.TICK_MILLIS == 0) {
        read();
        neighbours.onTick(client, now).forEach(it -> host.send(it, neighbours));
        card.onTick(now);
      }
      if ((now + phase) % 1000 == 0 && card.isLive()) {
        NeighbourMessage announcement =
            new NeighbourMessage(Kind.ANNOUNCEMENT, host.mac, address, address, Optional.empty());
        card.fromGuest(announcement.toFrame(MacAddress.BROADCAST), now);
      }
    }

    private void read() {
      while (!socket.isEmpty()) {
        neighbours.onFrame(socket.remove(), now);
      }
    }

    Contact contact() {
      return neighbours.contact();
    }

    @Override
    public boolean toNetwork(byte[] frame) {
      announcedAt.add(now);
      host.send(frame, null);
      return true;
    }

    @Override
    public SharedCard.Load load() {
      read();
      return neighbours.load(now);
    }

    @Override
    public void toGuest(byte[] frame) {}

    @Override
    public boolean toHost(IpAddress destination, byte[] packet) {
      return true;
    }

    @Override
    public void directHostTo(IpAddress address) {}
  }

  @ParameterizedTest
  @CsvSource({
    "192.0.2., false, false",
    "192.0.2., true, false",
    "192.0.2., false, true",
    "2001:db8::, false, false"
  })
  void spareTellsWhichReplicaIsCutOffWithoutARouter(
      String prefix, boolean sends, boolean receives) {
    network = prefix;
    Replica primary = new Replica(new Device(1).asHost());
    Replica backup = new Replica(new Device(2).asHost());
    new Device(3).asHost();
    pass(12);

    primary.host.sends = sends;
    primary.host.receives = receives;
    stays(backup, Contact.FULL, 5);
    assertThat(primary.contact()).isEqualTo(Contact.NONE);

    Replica next = new Replica(primary.host);
    pass(1);
    stays(next, Contact.UNPROVEN, 60);
    primary.host.sends = true;
    primary.host.receives = true;
    pass(3);
    assertThat(next.contact()).isEqualTo(Contact.FULL);
  }

  @Test
  void clientTellsWhichReplicaIsCutOffWithoutASpare() {
    Replica primary = new Replica(new Device(1));
    Replica backup = new Replica(new Device(2));
    primary.client = Optional.of(new Device(9).address);
    pass(12);

    primary.host.block();
    pass(5);
    stays(backup, Contact.NO_HOST, 30);
    assertThat(primary.contact()).isEqualTo(Contact.NONE);
  }

  @Test
  void hostThatReachesOnlyStrangersIsWorseOffThanOneThatReachesTheSpare() {
    List<Device> strangers = IntStream.range(10, 20).mapToObj(Device::new).toList();
    Replica primary = new Replica(new Device(1).asHost());
    Replica backup = new Replica(new Device(2).asHost());
    for (Device stranger : strangers) {
      primary.neighbours.suggest(stranger.address);
      backup.neighbours.suggest(stranger.address);
    }
    Device spare = new Device(3).asHost();
    pass(12);
    stays(primary, Contact.FULL, 60);

    primary.host.apartFrom = Set.of(backup.host, spare);
    stays(backup, Contact.FULL, 6);
    stays(primary, Contact.NO_HOST, 60);
    primary.host.apartFrom = Set.of();
    pass(3);
    stays(primary, Contact.FULL, 20);
  }

  @Test
  void lossOfTheOnlyWitnessProvesNothing() {
    Replica primary = new Replica(new Device(1));
    Replica backup = new Replica(new Device(2));
    pass(12);

    backup.host.block();
    pass(5);
    stays(primary, Contact.UNPROVEN, 30);
    assertThat(backup.contact()).isEqualTo(Contact.UNPROVEN);
  }

  @Test
  void silentRouterIsNoCutWhileAClientAnswers() {
    Device gateway = new Device(254);
    router = Optional.of(gateway.address);
    Device host = new Device(1);
    List<Replica> replicas = IntStream.range(0, 6).mapToObj(it -> new Replica(host)).toList();
    Replica served = replicas.get(3);
    pass(12);
    assertThat(served.contact()).isEqualTo(Contact.FULL);

    gateway.block();
    pass(5);
    assertThat(served.contact()).isEqualTo(Contact.NONE);
    served.client = Optional.of(new Device(9).address);
    pass(2);
    stays(served, Contact.NO_HOST, 60);
    assertThat(served.neighbours.silentRouter()).isEqualTo(router);
    assertThat(served.neighbours.routerHasAnswered()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
  void oneNeighbourIsEnoughAmongManyThatLeave(int survivor) {
    Replica replica = new Replica(new Device(1));
    List<Device> others = IntStream.range(2, 10).mapToObj(it -> new Device(it).asHost()).toList();
    pass(30);

    others.stream().filter(it -> it != others.get(survivor)).forEach(Device::block);
    stays(replica, Contact.FULL, 60);
  }

  @Test
  void containerOnTheSameHostIsNoWitness() {
    Device host = new Device(1);
    host.inside = Set.of(new Device(2).asHost().mac);

    stays(new Replica(host), Contact.UNPROVEN, 20);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 8, 30})
  void rateDoesNotGrowWithTheMachinesOfAHost(int machines) {
    router = Optional.of(new Device(254).address);
    Device host = new Device(1).asHost();
    Device dying = new Device(2).asHost();
    new Replica(dying);
    new Replica(new Device(3).asHost());
    List<Replica> replicas =
        IntStream.range(0, machines).mapToObj(it -> new Replica(host)).toList();
    pass(10);

    dying.block();
    long takeover = now;
    replicas.forEach(it -> it.card.onTerm(2, now));
    pass(60);
    long calm = now;
    stays(replicas.get(0), Contact.FULL, 60);
    assertThat(host.sentSince(calm) / 60.0).isBetween(2.5, 4.5);
    for (Replica replica : replicas) {
      assertThat(replica.announcedAt.get(0) - takeover).isLessThanOrEqualTo(machines / 8 * 1500L);
      assertThat(replica.announcedAt).anyMatch(it -> it >= calm);
    }

    host.receives = false;
    pass(30);
    assertThat(host.mostInASecond()).as("the limit of ARP inspection").isLessThan(15);
  }

  @Test
  void survivesHostileFrames() {
    Device host = new Device(1);
    Replica replica = new Replica(host);
    HostileInput.from(
            Neighbours.greeting(host.mac, host.address),
            Neighbours.greeting(new MacAddress(2), ip("192.0.2.2")),
            Neighbours.greeting(new MacAddress(2), ip("2001:db8::2")))
        .feedTo(frame -> {
          now += SharedCard.TICK_MILLIS;
          replica.neighbours.onFrame(frame, now);
          assertThat(replica.neighbours.onTick(Optional.empty(), now)).hasSizeLessThan(4);
        });
  }

  @Test
  void addressIsSilentOnlyIfItAnswersNeitherPingsNorQuestions() {
    AddressWatch watch = new AddressWatch();
    run(watch, 100, false, false);
    assertThat(watch.isSilent()).as("while the guest may boot").isFalse();

    run(watch, 20, false, true);
    assertThat(watch.losesPings()).isTrue();
    assertThat(watch.isSilent()).isFalse();

    run(watch, 20, false, false);
    assertThat(watch.isSilent()).isTrue();

    run(watch, 12, true, false);
    assertThat(watch.isSilent()).isFalse();
    assertThat(watch.losesPings()).isFalse();
  }

  private static void run(AddressWatch watch, int steps, boolean pings, boolean answers) {
    for (int i = 0; i < steps; i++) {
      if (watch.pingIsNext()) {
        watch.onPing(pings);
      } else {
        watch.onQuestion(answers);
      }
    }
  }

  private void stays(Replica replica, Contact expected, int seconds) {
    for (long end = now + seconds * 1000L; now < end; ) {
      step();
      assertThat(replica.contact()).as("at %d ms", now).isEqualTo(expected);
    }
  }

  private void pass(int seconds) {
    for (long end = now + seconds * 1000L; now < end; ) {
      step();
    }
  }

  private void step() {
    now += STEP_MILLIS;
    for (Device device : devices) {
      if (device.greets && (now + 170L * devices.indexOf(device)) % 5000 == 0) {
        device.send(Neighbours.greeting(device.mac, device.address), null);
      }
      device.replicas.forEach(Replica::step);
    }
    while (!underWay.isEmpty()) {
      underWay.remove().run();
    }
  }

  private static IpAddress ip(String text) {
    return IpAddress.parse(text).orElseThrow();
  }
}
