package vmft.engine;

/**
 * Memory that a debugger observes.
 *
 * @param virtual whether the range has the addresses that a hart names, in any address space.
 *     Otherwise they are physical, and writes by devices count, too.
 */
public record Watchpoint(Kind kind, AddressRange range, boolean virtual) {
  /** Which accesses count. */
  public enum Kind {
    /** Stores, unless the bytes stay as they are. */
    CHANGE,
    READ,
    ACCESS
  }

  /** Observes changes of physical memory. */
  public static Watchpoint onChange(long physical, long length) {
    return new Watchpoint(Kind.CHANGE, new AddressRange(physical, length), false);
  }

  /** Whether an access with these two addresses touches the range. */
  public boolean overlaps(long virtualAddress, long physical, long length) {
    long offset = (virtual ? virtualAddress : physical) - range.base();
    return offset > -length && offset < range.length();
  }
}
