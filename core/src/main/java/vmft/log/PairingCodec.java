package vmft.log;

import vmft.core.MachineId;
import vmft.core.Term;
import vmft.log.wire.PairingProto;

/** Converts a {@link Pairing} to and from the type of {@code pairing.proto}. */
public final class PairingCodec {
  private PairingCodec() {}

  /** Trace files store the pairing in the same form, so it does not contain the machine's key. */
  public static PairingProto.Pairing encode(Pairing pairing) {
    return PairingProto.Pairing.newBuilder()
        .setMachine(pairing.machine().name())
        .setGeneration(pairing.term().number())
        .setImageDigest(pairing.imageDigest())
        .setConfiguration(pairing.configuration())
        .setEngine(pairing.engine())
        .setPowerOnEpochNanos(pairing.powerOnEpochNanos())
        .build();
  }

  public static Pairing decode(PairingProto.Pairing pairing) throws MalformedDataException {
    return decode(pairing, MachineId.of(pairing.getMachine()));
  }

  /**
   * @param machine with the key that came beside the pairing
   */
  public static Pairing decode(PairingProto.Pairing pairing, MachineId machine)
      throws MalformedDataException {
    if (pairing.getGeneration() < 1) {
      throw new MalformedDataException(
          "pairing: expected a term of at least 1, found "
              + Long.toUnsignedString(pairing.getGeneration()));
    }
    return new Pairing(
        new Term(machine, pairing.getGeneration()),
        pairing.getImageDigest(),
        pairing.getConfiguration(),
        pairing.getEngine(),
        pairing.getPowerOnEpochNanos());
  }
}
