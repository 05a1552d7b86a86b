package vmft.core;

import java.math.BigInteger;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * The unique name of a machine and, in its replicas, the key that proves the right to use it.
 *
 * <p>The name, such as {@code kv-2m9q0c5d8vfb1a7t}, ends with a hash of the key. So a service can
 * check a key without knowing the machine. The key passes through a chain of hashes, one step for
 * each {@link Reader}: the switch cannot use what it reads to open a disk, nor a disk server to
 * claim a term.
 *
 * <p>A name without a hash has no key. Anyone may use it, so only tests and tools create one.
 *
 * <p>Equality and text ignore the key, which must never be shown or stored.
 *
 * <p>The hash is SHA-256, cut to 16 bytes. The name ends with the first 80 bits of a fourth hash,
 * in base 32.
 */
public final class MachineId {
  public static final int KEY_BYTES = 16;

  /** Nobody can search 2^80 keys. The digits are those of {@link BigInteger}. */
  private static final int HASH_BITS = 80;

  private static final String HASH = "-[0-9a-v]{16}";
  private static final Pattern HASH_AT_END = Pattern.compile(HASH + "$");
  private static final byte[] NO_KEY = new byte[KEY_BYTES];

  private final String name;
  private final byte[] key;

  /** The parties to which a replica shows the key, in the order of the hashes. */
  public enum Reader {
    /** The other replica. It gets the key itself. */
    REPLICA,
    ARBITER,
    DISK_SERVER,
    SWITCH
  }

  private MachineId(String name, byte[] key) {
    this.name = name;
    this.key = key;
  }

  /**
   * Names a new machine.
   *
   * @param name for people, or the name of a machine of which this one is a copy
   */
  public static MachineId create(String name) {
    byte[] key = new byte[KEY_BYTES];
    new SecureRandom().nextBytes(key);
    return withKey(displayName(name), key);
  }

  /** Names a machine whose replicas know the key already. */
  public static MachineId withKey(String name, byte[] key) {
    return new MachineId(name + nameEnd(key, Reader.REPLICA), key);
  }

  /** The name without the hash of its key. */
  public static String displayName(String name) {
    return HASH_AT_END.matcher(name).replaceFirst("");
  }

  /** A machine that this process can only talk about. */
  public static MachineId of(String name) {
    return new MachineId(name, NO_KEY);
  }

  /**
   * Checks a key that another process has shown.
   *
   * @param reader this process; only a replica keeps the key
   * @throws SecurityException with one line for the user if the key is not the machine's
   */
  public static MachineId verified(String name, byte[] key, Reader reader) {
    if (isProtected(name) && !name.endsWith(nameEnd(key, reader))) {
      throw new SecurityException(
          "only replicas of machine %s may use its name, and this client has not shown its key"
              .formatted(name.replaceAll("\\p{Cntrl}", "?")));
    }
    return reader == Reader.REPLICA ? new MachineId(name, hash(key, 0)) : of(name);
  }

  private static boolean isProtected(String name) {
    return name.matches("(?s).*" + HASH);
  }

  private static String nameEnd(byte[] key, Reader reader) {
    byte[] last = hash(key, Reader.values().length - reader.ordinal());
    BigInteger bits = new BigInteger(1, Arrays.copyOf(last, HASH_BITS / Byte.SIZE));
    return "-" + bits.setBit(HASH_BITS).toString(32).substring(1); // keeps leading zeros
  }

  private static byte[] hash(byte[] key, int times) {
    MessageDigest sha = Sha256.create();
    byte[] hashed = Arrays.copyOf(key, KEY_BYTES);
    for (int i = 0; i < times; i++) {
      hashed = Arrays.copyOf(sha.digest(hashed), KEY_BYTES);
    }
    return hashed;
  }

  public String name() {
    return name;
  }

  /** What proves to a reader that this process is a replica; zeros if it is none. */
  public byte[] keyFor(Reader reader) {
    return hasKey() ? hash(key, reader.ordinal()) : NO_KEY.clone();
  }

  public boolean hasKey() {
    return !Arrays.equals(key, NO_KEY);
  }

  /**
   * Returns this machine's id under another name, for a service that allows fewer names. The name's
   * end must stay the same.
   */
  public MachineId withName(String other) {
    return new MachineId(other, key);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof MachineId id && id.name.equals(name);
  }

  @Override
  public int hashCode() {
    return name.hashCode();
  }

  @Override
  public String toString() {
    return name;
  }
}
