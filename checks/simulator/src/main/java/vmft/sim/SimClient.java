package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;

import java.nio.ByteBuffer;
import java.util.Optional;
import vmft.check.Operation;
import vmft.check.Operation.Answer;
import vmft.check.Operation.Request;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;
import vmft.sim.Report.Figure;

/**
 * A client of the guest's counters. It has one request at a time and retries it, with the same
 * sequence number, until it receives the reply.
 */
final class SimClient {
  private static final MacAddress GUEST_MAC = new MacAddress(0x52_54_00_00_00_01L);
  private static final Ipv4Address GUEST_ADDRESS = new Ipv4Address(0x0a_00_02_0f);
  private static final int IP_PROTOCOL = 253; // for experiments, RFC 3692

  /** The protocol of replies, so that the watchdog takes them for data. */
  private static final int UDP = 17;

  enum Command {
    /** Increments a counter and returns its new value. */
    ADD,
    GET,
    POWER_OFF,
    /** Sets a counter to a random number and returns it. */
    TOKEN,
    /** Sets a counter to the present instruction count and returns it. */
    COUNT,
    /** Adds a line to a file on the disk and returns the number of lines. */
    APPEND,
    /** Returns the number of lines of that file. */
    READ;

    boolean usesDisk() {
      return this == APPEND || this == READ;
    }
  }

  record RequestFrame(int client, long sequence, Command command, int counter) {
    private static final int BYTES = 4 + 8 + 4 + 4;

    byte[] encode() {
      ByteBuffer payload = ByteBuffer.allocate(BYTES);
      payload.putInt(client).putLong(sequence).putInt(command.ordinal()).putInt(counter);
      return new Ipv4Packet(addressOf(client), GUEST_ADDRESS, IP_PROTOCOL, payload.array())
          .toFrame(macOf(client), GUEST_MAC)
          .encode();
    }

    /** Returns empty for other frames, such as announcements of an address. */
    static Optional<RequestFrame> parse(byte[] frame) {
      return payload(frame, IP_PROTOCOL, BYTES)
          .map(in ->
              new RequestFrame(
                  in.getInt(), in.getLong(), Command.values()[in.getInt()], in.getInt()));
    }

    @Override
    public String toString() {
      return String.format("%d of client %d: %s counter %d", sequence, client, command, counter);
    }
  }

  record ReplyFrame(SimGuest.Stamp stamp, int client, long sequence, long value) {
    private static final int BYTES = SimGuest.Stamp.BYTES + 4 + 8 + 8;

    byte[] encode() {
      ByteBuffer payload = ByteBuffer.allocate(BYTES);
      stamp.put(payload);
      payload.putInt(client).putLong(sequence).putLong(value);
      return new Ipv4Packet(GUEST_ADDRESS, addressOf(client), UDP, payload.array())
          .toFrame(GUEST_MAC, macOf(client))
          .encode();
    }

    static Optional<ReplyFrame> parse(byte[] frame) {
      return payload(frame, UDP, BYTES)
          .map(in ->
              new ReplyFrame(SimGuest.Stamp.get(in), in.getInt(), in.getLong(), in.getLong()));
    }

    @Override
    public String toString() {
      return String.format("%d of client %d: %d, output %s", sequence, client, value, stamp);
    }
  }

  private static MacAddress macOf(int client) {
    return new MacAddress(0x52_54_00_00_01_00L + client);
  }

  private static Ipv4Address addressOf(int client) {
    return new Ipv4Address(0x0a_00_02_40 + client);
  }

  private static Optional<ByteBuffer> payload(byte[] frame, int protocol, int bytes) {
    return EthernetFrame.parse(frame)
        .filter(ethernet -> ethernet.etherType() == EthernetFrame.IPV4)
        .flatMap(ethernet -> Ipv4Packet.parse(ethernet.payload()))
        .filter(packet -> packet.protocol() == protocol && packet.payload().length == bytes)
        .map(packet -> ByteBuffer.wrap(packet.payload()));
  }

  private final SimWorld world;
  private final int number;
  private final SimRandom random;
  private int requestsLeft;
  private long sequence = -1;
  private boolean waiting;
  private RequestFrame request;
  private long invokedAt;
  private int retries;

  SimClient(SimWorld world, int number, SimRandom random) {
    this.world = world;
    this.number = number;
    this.random = random;
    world.network.attach(number);
  }

  int number() {
    return number;
  }

  /** Sends random requests, one after another, and finally reads every counter. */
  void start(int requests) {
    requestsLeft = requests + SimGuest.COUNTERS;
    scheduleNext();
  }

  /** Asks the guest to power off. The reply may be lost with the machine. */
  void powerOff() {
    sequence++;
    world.network.fromClient(
        this, new RequestFrame(number, sequence, Command.POWER_OFF, 0).encode());
  }

  boolean done() {
    return requestsLeft == 0 && !waiting;
  }

  private void scheduleNext() {
    if (requestsLeft > 0) {
      world.time.after(random.between(MILLISECOND, 60 * MILLISECOND), this::sendNext);
    }
  }

  private void sendNext() {
    requestsLeft--;
    boolean finalReads = requestsLeft < SimGuest.COUNTERS;
    Command command = finalReads || random.chance(30) ? Command.GET : Command.ADD;
    int counter = finalReads ? requestsLeft : random.below(SimGuest.COUNTERS);
    send(command, counter);
  }

  /** Sends a request, and repeats it until the reply arrives. */
  void send(Command command, int counter) {
    sequence++;
    request = new RequestFrame(number, sequence, command, counter);
    invokedAt = world.time.now();
    retries = 0;
    waiting = true;
    send(sequence);
  }

  private void send(long attempted) {
    world.log.add("request", sequence, request);
    world.network.fromClient(this, request.encode());
    world.time.after(
        random.between(60 * MILLISECOND, 120 * MILLISECOND),
        () -> {
          if (waiting && attempted == sequence) {
            retries++;
            world.log.count(Figure.RETRIES);
            send(attempted);
          }
        });
  }

  void receive(byte[] frame) {
    ReplyFrame reply = ReplyFrame.parse(frame).orElse(null);
    if (waiting && reply != null && reply.client() == number && answersRequest(reply)) {
      world.log.add("reply", reply.value(), reply);
      world.log.count(Figure.REQUESTS);
      recordOperation(Optional.of(answer(reply.value())));
      scheduleNext();
    }
  }

  /** Stands for TCP, which drops what it has received before. */
  private boolean answersRequest(ReplyFrame reply) {
    return reply.sequence() == sequence || !world.bug.clientsDiscardRepeats();
  }

  /** Records a request that was never answered. */
  void abandonRequest() {
    if (waiting) {
      recordOperation(Optional.empty());
    }
  }

  private void recordOperation(Optional<Answer> answer) {
    waiting = false;
    Request checked =
        switch (request.command()) {
          case ADD -> Request.add(request.counter(), 1);
          case TOKEN, COUNT -> Request.token(request.counter());
          default -> Request.get(request.counter());
        };
    world.history.record(new Operation(number, sequence, checked, invokedAt, answer, retries));
  }

  /** The checker's store has no value for a counter that is still 0. */
  private Answer answer(long value) {
    long now = world.time.now();
    if (request.command() == Command.ADD) {
      return new Answer(now, Answer.Status.OK, value, value - 1);
    }
    return value == 0
        ? new Answer(now, Answer.Status.NOT_FOUND, 0, 0)
        : new Answer(now, Answer.Status.OK, value, value);
  }
}
