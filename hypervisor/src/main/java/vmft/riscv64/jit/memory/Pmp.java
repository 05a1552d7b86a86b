package vmft.riscv64.jit.memory;

/**
 * Physical memory protection (privileged specification, section 3.7) with 16 entries. Supervisor
 * and user mode can access only what an entry allows.
 */
public final class Pmp {
  public static final int ENTRIES = 16;
  public static final int CONFIG = 0x3a0;
  public static final int ADDRESS = 0x3b0;

  private static final int LOCKED = 0x80;
  private static final int CONFIG_BITS = 0x9f;
  private static final long ADDRESS_BITS = (1L << 54) - 1;
  private static final int ALL = 7;
  private static final int MIXED = -1;

  // Modes
  private static final int OFF = 0;
  private static final int TOP_OF_RANGE = 1;
  private static final int WORD = 2;
  private static final int NAPOT = 3;

  private static final int PAGE = 4096;

  private final int[] config = new int[ENTRIES];
  private final long[] address = new long[ENTRIES];
  private final long[] first = new long[ENTRIES];
  private final long[] last = new long[ENTRIES];
  private boolean lenient;
  private boolean active;

  /** The first entry allows everything below this address, as most firmware has it. */
  private long openEnd;

  /**
   * Does as Unicorn: registers keep every bit, and without any active entry, everything is allowed.
   */
  public void beLenient() {
    lenient = true;
  }

  public static boolean isRegister(int csr) {
    return csr >= CONFIG && csr < ADDRESS + ENTRIES;
  }

  public boolean accessible(int csr) {
    return isRegister(csr) && (csr >= ADDRESS || hasEntries(csr) || lenient);
  }

  public long read(int csr) {
    if (csr >= ADDRESS) {
      return address[csr - ADDRESS];
    }
    long value = 0;
    for (int i = 7; i >= 0 && hasEntries(csr); i--) {
      value = value << 8 | config[firstEntry(csr) + i];
    }
    return value;
  }

  /** Odd configuration registers do not exist on RV64, and 16 entries fill two even ones. */
  private static boolean hasEntries(int csr) {
    return csr == CONFIG || csr == CONFIG + 2;
  }

  private static int firstEntry(int csr) {
    return (csr - CONFIG) * 4;
  }

  /** Writes on behalf of the guest, which cannot change locked entries. */
  public void write(int csr, long value) {
    if (csr >= ADDRESS) {
      int entry = csr - ADDRESS;
      boolean topOfLocked =
          entry + 1 < ENTRIES && locked(entry + 1) && mode(entry + 1) == TOP_OF_RANGE;
      if (!locked(entry) && !topOfLocked) {
        address[entry] = legalAddress(value);
      }
    } else if (hasEntries(csr)) {
      for (int i = 0; i < 8; i++) {
        int entry = firstEntry(csr) + i;
        config[entry] = locked(entry) ? config[entry] : legalConfig(value >>> 8 * i);
      }
    }
    arrange();
  }

  private long legalAddress(long value) {
    return lenient ? value : value & ADDRESS_BITS;
  }

  /**
   * Returns the configuration that a write leaves. Unless the hart is lenient, nothing can be
   * writable without being readable.
   */
  private int legalConfig(long value) {
    int bits = (int) value & 0xff;
    return lenient ? bits : bits & CONFIG_BITS & ((bits & 1) != 0 ? -1 : ~2);
  }

  /** Writes regardless of locks. */
  public void restore(int csr, long value) {
    if (csr >= ADDRESS) {
      address[csr - ADDRESS] = legalAddress(value);
    } else if (hasEntries(csr)) {
      for (int i = 0; i < 8; i++) {
        config[firstEntry(csr) + i] = legalConfig(value >>> 8 * i);
      }
    }
    arrange();
  }

  /** Lets supervisor and user mode access everything, unless an entry is active. */
  public void openIfOff() {
    if (!active) {
      restore(ADDRESS, -1);
      restore(CONFIG, NAPOT << 3 | ALL);
    }
  }

  private boolean locked(int entry) {
    return (config[entry] & LOCKED) != 0;
  }

  private int mode(int entry) {
    return config[entry] >> 3 & 3;
  }

  /** An entry that matches nothing gets a first byte behind the last one. */
  private void arrange() {
    active = false;
    for (int i = 0; i < ENTRIES; i++) {
      active |= mode(i) != OFF;
      switch (mode(i)) {
        case OFF -> {
          first[i] = -1;
          last[i] = 0;
        }
        case TOP_OF_RANGE -> {
          first[i] = i == 0 ? 0 : address[i - 1] << 2;
          last[i] = (address[i] << 2) - 1;
          if (Long.compareUnsigned(first[i], address[i] << 2) >= 0) {
            first[i] = -1;
            last[i] = 0;
          }
        }
        case WORD -> {
          first[i] = address[i] << 2;
          last[i] = first[i] + 3;
        }
        default -> {
          int ones = Long.numberOfTrailingZeros(~address[i]);
          first[i] = ones >= 61 ? 0 : (address[i] & -1L << ones) << 2;
          last[i] = ones >= 61 ? -1 : first[i] + (8L << ones) - 1;
        }
      }
    }
    boolean open = first[0] == 0 && (config[0] & ALL) == ALL;
    openEnd = !open ? 0 : last[0] < 0 ? Long.MAX_VALUE : last[0];
  }

  /** Whether the access is allowed. One that an entry covers only in part is not. */
  public boolean allows(long physical, int size, Access type, int privilege) {
    int allowed = permissions(physical, size, privilege);
    return allowed != MIXED && (allowed & type.permission) != 0;
  }

  /** What is allowed in the whole page of this address: a sum of permissions, or none if mixed. */
  public int pagePermissions(long physical, int privilege) {
    int allowed = permissions(physical & -PAGE, PAGE, privilege);
    return allowed == MIXED ? 0 : allowed;
  }

  private int permissions(long from, int size, int privilege) {
    if (from >= 0 && from < openEnd - size) {
      return ALL;
    }
    long to = from + size - 1;
    for (int i = 0; i < ENTRIES; i++) {
      if (Long.compareUnsigned(to, first[i]) < 0 || Long.compareUnsigned(from, last[i]) > 0) {
        continue;
      }
      if (Long.compareUnsigned(from, first[i]) < 0 || Long.compareUnsigned(to, last[i]) > 0) {
        return MIXED;
      }
      return privilege == Privilege.MACHINE && !locked(i) ? ALL : config[i] & ALL;
    }
    return privilege == Privilege.MACHINE || lenient && !active ? ALL : 0;
  }
}
