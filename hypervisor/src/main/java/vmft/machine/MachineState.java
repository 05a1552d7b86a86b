package vmft.machine;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import vmft.core.Sha256;
import vmft.device.StateWriter;
import vmft.engine.CpuEngine;
import vmft.engine.CpuState;
import vmft.log.StateDigest;

/**
 * Registers and device states of a stopped machine, to compare, to explain a crash, or to save.
 *
 * @param turn see {@link Harts#turn}; not saved here
 */
record MachineState(List<? extends CpuState> harts, long[] turn, Map<Place, byte[]> devices) {
  static MachineState of(Harts<?> harts, Map<Place, byte[]> devices) {
    return new MachineState(harts.exportStates(), harts.turn(), devices);
  }

  /**
   * The first 128 bits of a SHA-256.
   *
   * @param ram null to leave RAM out
   */
  StateDigest digest(PageChecksums ram) {
    MessageDigest sha256 = Sha256.create();
    harts.forEach(hart -> sha256.update(hart.fingerprint()));
    add(sha256, turn);
    for (byte[] state : devices.values()) {
      add(sha256, state.length);
      sha256.update(state);
    }
    if (ram != null) {
      add(sha256, ram.digest());
    }
    ByteBuffer hash = ByteBuffer.wrap(sha256.digest());
    return new StateDigest(hash.getLong(), hash.getLong());
  }

  private static void add(MessageDigest digest, long... values) {
    ByteBuffer bytes = ByteBuffer.allocate(values.length * Long.BYTES);
    bytes.asLongBuffer().put(values);
    digest.update(bytes);
  }

  void save(StateWriter out) {
    harts.forEach(hart -> out.putBytes(hart.toBytes()));
    for (byte[] state : devices.values()) {
      out.putInt(state.length).putBytes(state);
    }
  }

  /**
   * Gives a board's harts and devices the state that {@link #save} wrote.
   *
   * @param returns see {@link CpuEngine#returnTo}
   */
  static <S extends CpuState> void restore(Board<S> board, ByteBuffer in, boolean returns) {
    Harts<S> harts = board.harts();
    List<S> states = Stream.generate(() -> board.readState(in)).limit(harts.number()).toList();
    if (states.stream().anyMatch(state -> state.count() != states.get(0).count())) {
      throw new IllegalArgumentException("harts have different counts");
    }
    harts.load(states, returns ? harts.engine::returnTo : harts.engine::importState);
    board.devices().restore(in);
    board.onRestored();
  }

  /** The hart whose turn it is. */
  private int running() {
    return turn.length == 0 ? 0 : (int) turn[0];
  }

  /** Every register and device by name, in hexadecimal. */
  Map<String, String> listing() {
    Map<String, String> listing = new LinkedHashMap<>();
    for (int i = 0; i < harts.size(); i++) {
      String prefix = harts.size() == 1 ? "" : "hart " + i + " ";
      harts.get(i).listing().forEach((name, value) -> listing.put(prefix + name, value));
    }
    if (turn.length > 0) {
      listing.put("turn", Arrays.toString(turn));
    }
    devices.forEach((place, state) ->
        listing.put(
            "device " + place.name().toLowerCase(Locale.ROOT).replace('_', ' '),
            HexFormat.of().formatHex(state)));
    return listing;
  }

  /** The registers that explain a crash, in a few lines. */
  List<String> registerDump() {
    List<String> lines = new ArrayList<>(harts.get(running()).registerDump());
    lines.set(0, lines.get(0) + (harts.size() == 1 ? "" : "  hart " + running()));
    return lines;
  }
}
