package vmft.net.netty;

import io.netty.channel.Channel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.net.DelayedAcks;
import vmft.net.GatewayPort;
import vmft.net.GatewayTcp;

/** Leads from a port of the switch to passt. Confined to the switch's thread. */
final class GatewayCable implements Port.Cable {
  private final Port.Connection connection;
  private final GatewayPort gateway;
  private final Consumer<byte[]> toSwitch;
  private final GatewayTcp tcp;
  private final DelayedAcks acks;

  /**
   * @param toSwitch takes the frames that enter the switch at this port
   */
  GatewayCable(Channel channel, GatewayPort gateway, Consumer<byte[]> toSwitch) {
    this.connection = new Port.Connection(channel);
    this.gateway = gateway;
    this.toSwitch = toSwitch;
    acks = new DelayedAcks(toSwitch, this::startAckTimer);
    // The queue has a limit in send(). What GatewayTcp takes as sent must reach passt.
    tcp = new GatewayTcp(acks::accept, frame -> write(channel, frame));
    long period = GatewayTcp.TICK_MILLIS;
    Future<?> ticks =
        channel
            .eventLoop()
            .scheduleWithFixedDelay(this::tick, period, period, TimeUnit.MILLISECONDS);
    channel.closeFuture().addListener(closed -> ticks.cancel(false));
  }

  private static void write(Channel channel, byte[] frame) {
    var unused = channel.writeAndFlush(GatewayPort.withoutPadding(frame));
  }

  private void startAckTimer() {
    var unused =
        connection
            .channel()
            .eventLoop()
            .schedule(acks::onTimer, DelayedAcks.MAX_DELAY_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void tick() {
    // passt does not ask for the guest, and would lose the first packets of a connection.
    gateway.question().ifPresent(toSwitch);
    if (connection.channel().isWritable()) {
      tcp.tick(nowMillis());
    }
  }

  /** Takes a frame from passt. */
  void receive(byte[] frame) {
    tcp.fromPasst(frame, nowMillis());
  }

  @Override
  public boolean admits(byte[] frame) {
    return connection.admits(frame) && gateway.admits(frame);
  }

  @Override
  public boolean send(byte[] frame) {
    if (!connection.channel().isWritable()) {
      return false;
    }
    tcp.fromGuest(frame, nowMillis());
    return true;
  }

  @Override
  public void onTerm() {
    tcp.repeat(nowMillis());
  }

  @Override
  public void close() {
    connection.close();
  }

  private static long nowMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }
}
