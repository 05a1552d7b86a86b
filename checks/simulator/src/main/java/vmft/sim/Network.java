package vmft.sim;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.util.EnumMap;
import java.util.Map;
import vmft.channel.Heartbeat;
import vmft.net.SwitchCore;
import vmft.replica.Input;

/**
 * Carries heartbeats and the machine's Ethernet frames. The switch makes the same decisions as the
 * real one. Connections between switch and hosts keep the order; datagrams between the hosts, and
 * frames of clients, can be lost, duplicated and reordered.
 */
final class Network {
  private static final int FIRST_CLIENT_PORT = Role.values().length;

  private final SimWorld world;
  private final SimRandom datagrams;
  private final SimRandom random;
  private final SwitchCore core = new SwitchCore();
  private final Map<Role, Stream> fromHosts = new EnumMap<>(Role.class);

  Network(SimWorld world, SimRandom datagrams, SimRandom random) {
    this.world = world;
    this.datagrams = datagrams;
    this.random = random;
    for (Role role : Role.values()) {
      core.attach(role.ordinal());
      fromHosts.put(role, new Stream(world.time, () -> true));
    }
  }

  void attach(int client) {
    core.attach(FIRST_CLIENT_PORT + client);
  }

  void sendHeartbeat(Role from, Heartbeat heartbeat) {
    sendDatagram(() -> {
      if (world.faults.heartbeatsArrive()) {
        world.host(from.other()).depositHeartbeat(heartbeat);
      }
    });
  }

  void fromHost(Role role, byte[] frame) {
    if (world.faults.reachesClients(role)) {
      fromHosts.get(role).send(hostDelay(), () -> forward(role.ordinal(), frame));
    }
  }

  void fromClient(SimClient client, byte[] frame) {
    sendDatagram(() -> forward(FIRST_CLIENT_PORT + client.number(), frame));
  }

  private void forward(int port, byte[] frame) {
    for (int out : core.forward(port, frame, world.time.now() / MILLISECOND)) {
      if (out >= FIRST_CLIENT_PORT) {
        sendDatagram(() -> world.clients.get(out - FIRST_CLIENT_PORT).receive(frame));
      } else if (world.faults.reachesClients(Role.values()[out])) {
        SimHost host = world.host(Role.values()[out]);
        world.time.after(hostDelay(), () -> host.depositInput(new Input.Frame(frame)));
      }
    }
  }

  private long hostDelay() {
    return random.between(20 * MICROSECOND, MILLISECOND);
  }

  private void sendDatagram(Runnable arrival) {
    boolean storm = world.faults.has(Faults.Fault.STORM);
    long longest = (storm ? 30 : 1) * MILLISECOND;
    if (datagrams.chance(storm ? 30 : 1)) {
      return;
    }
    world.time.after(datagrams.between(20 * MICROSECOND, longest), arrival);
    if (datagrams.chance(storm ? 20 : 1)) {
      world.time.after(datagrams.between(20 * MICROSECOND, longest), arrival);
    }
  }
}
