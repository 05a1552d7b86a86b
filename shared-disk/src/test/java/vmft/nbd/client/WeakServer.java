package vmft.nbd.client;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import vmft.nbd.wire.NbdError;

/**
 * The worst server that the protocol allows. It executes and answers requests in any order, forgets
 * answers, shuts down, and loses unflushed writes in power failures.
 */
final class WeakServer implements ClientCore.Link {
  private final Random random;
  private final ClientCore core;
  private final byte[] stable;
  private final byte[] visible;
  private final List<Asked> asked = new ArrayList<>();
  private final List<Answered> answered = new ArrayList<>();
  private boolean connected;

  private record Asked(long cookie, ClientRequest part) {}

  private record Answered(long cookie, NbdError error, byte[] data) {}

  WeakServer(Random random, ClientCore core, int bytes) {
    this.random = random;
    this.core = core;
    this.stable = new byte[bytes];
    this.visible = new byte[bytes];
  }

  ExportInfo info() {
    return new ExportInfo(stable.length, false, true, true, true, true, 1, 1 << 20, "", Set.of());
  }

  byte stable(int at) {
    return stable[at];
  }

  boolean connected() {
    return connected;
  }

  boolean idle() {
    return asked.isEmpty() && answered.isEmpty();
  }

  void accept(long nowNanos) {
    connected = true;
    core.onOpened(this, info(), nowNanos);
  }

  @Override
  public void send(long cookie, ClientRequest part) {
    if (!connected) {
      throw new IllegalStateException("sent without a connection: " + part.operation());
    }
    asked.add(new Asked(cookie, part));
  }

  @Override
  public void flush() {}

  /** Executes a random request. */
  void work() {
    if (!asked.isEmpty()) {
      Asked one = asked.remove(random.nextInt(asked.size()));
      if (random.nextInt(200) > 0) {
        answered.add(execute(one));
      } // otherwise the answer is forgotten
    }
  }

  private Answered execute(Asked one) {
    ClientRequest part = one.part();
    int from = (int) part.offset();
    int length = (int) part.length();
    byte[] data = {};
    switch (part.operation()) {
      case WRITE -> System.arraycopy(part.source(), part.sourceFrom(), visible, from, length);
      case ZEROES -> Arrays.fill(visible, from, from + length, (byte) 0);
      case READ -> data = Arrays.copyOfRange(visible, from, from + length);
      case FLUSH -> System.arraycopy(visible, 0, stable, 0, visible.length);
      default -> throw new IllegalStateException("operation=" + part.operation());
    }
    return new Answered(one.cookie(), NbdError.OK, data);
  }

  /** Delivers a random answer. */
  void answer(long nowNanos) {
    if (!answered.isEmpty()) {
      Answered one = answered.remove(random.nextInt(answered.size()));
      NbdError error = random.nextInt(300) == 0 ? NbdError.ESHUTDOWN : one.error();
      core.onReply(one.cookie(), error, one.data(), Map.of(), nowNanos)
          .ifPresent(why -> hangUp(why, nowNanos));
    }
  }

  /** Breaks the connection. Some of the pending requests are executed nevertheless. */
  void hangUp(String why, long nowNanos) {
    asked.stream().filter(one -> random.nextBoolean()).forEach(this::execute);
    asked.clear();
    answered.clear();
    connected = false;
    core.onLost(why, nowNanos);
  }

  /** Loses some of the unflushed writes. */
  void losePower(long nowNanos) {
    hangUp("power lost", nowNanos);
    for (int at = 0; at < visible.length; at++) {
      if (random.nextBoolean()) {
        visible[at] = stable[at];
      } else {
        stable[at] = visible[at];
      }
    }
  }
}
