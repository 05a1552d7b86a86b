package vmft.amd64.jit.memory;

import vmft.amd64.PageEntry;
import vmft.engine.Bus;
import vmft.engine.jit.Observer;
import vmft.engine.jit.memory.Ram;

/**
 * Accesses memory and devices by virtual address, for the interpreter. Each access also fills the
 * TLB of generated code. An access that faults has stored nothing.
 */
public final class Mmu {
  public static final int PAGE = Context.PAGE;

  /** The result of {@link #fill} if generated code can now repeat its access. */
  public static final int FILLED = -1;

  /** The result of {@link #fill} if the interpreter has to perform the access. */
  public static final int UNCACHED = -2;

  /** Sees the accesses of instructions, for the guest's debug registers. */
  @FunctionalInterface
  public interface Listener {
    void accessed(long address, int length, Access type);
  }

  private final Ram ram;
  private final Contexts contexts;
  private final PageWalker walker;
  private final Bus bus;
  private final Observer observer;
  private Listener listener;

  /** Whether accesses fill the windows, too. */
  private boolean fillsWindows;

  /** Whether an access since {@link #beginFilling} has mapped a page or raised a page fault. */
  private boolean hasFilled;

  public Mmu(Ram ram, Contexts contexts, Bus bus, Observer observer) {
    this.ram = ram;
    this.contexts = contexts;
    this.bus = bus;
    this.observer = observer;
    walker = new PageWalker(ram, contexts);
  }

  /**
   * Sets the listener, or removes it with null.
   *
   * @param next null for none
   */
  public void listen(Listener next) {
    listener = next;
  }

  /**
   * Lets the following accesses fill the windows. They belong to an instruction that has faulted in
   * one.
   */
  public void beginFilling() {
    fillsWindows = true;
    hasFilled = false;
  }

  /**
   * Ends {@link #beginFilling}. Returns whether the instruction will get further in the window next
   * time.
   */
  public boolean endFilling() {
    fillsWindows = false;
    if (!hasFilled) {
      contexts.current().forgetZeros();
    }
    return hasFilled;
  }

  /** Returns the number of bytes from an address to the end of its page. */
  public static int room(long address) {
    return PAGE - ((int) address & PAGE - 1);
  }

  public boolean isRam(long physical) {
    return contexts.isRam(physical);
  }

  /**
   * Translates an address through the TLB, and fills the TLB after a walk. The result is that of
   * {@link PageWalker#walk}.
   */
  private long translate(Context context, long address, Access type) {
    long host = type == Access.FETCH ? 0 : context.find(tlb(type), address);
    if (host != 0) {
      return host - ram.address;
    }
    host = type == Access.WRITE ? context.findDirty(address) : 0;
    long physical = host != 0 ? host - ram.address : walker.walk(context, address, type);
    if (physical < 0 || !isRam(physical) || type == Access.FETCH) {
      return physical;
    }
    if (!observer.watchesPage(address, physical, false)
        && !contexts.watched.has(address, Access.READ)) {
      context.fillForLoads(address, ram.address + (physical & -PAGE), type == Access.WRITE);
    }
    if (type == Access.WRITE
        && !observer.watchesPage(address, physical, true)
        && !contexts.watched.has(address, type)) {
      if (contexts.isGuarded(physical)) {
        contexts.allowSomeStores(context, address, physical);
      } else {
        contexts.allowStores(context, address, physical);
      }
    }
    return physical;
  }

  private static int tlb(Access type) {
    return type == Access.WRITE ? Context.WRITE_TLB : Context.READ_TLB;
  }

  /** Returns the physical address for a virtual one, or throws the {@link Fault} of the access. */
  public long physical(long address, Access type) {
    return physical(contexts.current(), address, type);
  }

  private long physical(Context context, long address, Access type) {
    Fault.require(PageEntry.isCanonical(address));
    long physical = translate(context, address, type);
    if (fillsWindows) {
      fillWindow(context, address, type, physical < 0);
    }
    if (physical < 0) {
      throw new Fault(Fault.PAGE, (int) ~physical, address);
    }
    return physical;
  }

  /**
   * Maps the page of an access in its window. If the access raises a page fault in a program, the
   * page is mapped when the program continues, which saves a second signal.
   */
  private void fillWindow(Context context, long address, Access type, boolean faults) {
    if (faults && context.isUser()) {
      context.awaitedAddress = address;
      context.awaitedType = type;
    }
    hasFilled |= faults || contexts.windows.fill(context, address, type);
  }

  /**
   * Handles a miss of generated code. A page fault is not thrown, which would take much longer.
   *
   * @return {@link #FILLED}, {@link #UNCACHED}, or the error code of a page fault
   */
  public int fill(long address, int size, Access type) {
    if (size > room(address) || !PageEntry.isCanonical(address)) {
      return UNCACHED;
    }
    walker.sparesCode = true;
    long physical = translate(contexts.current(), address, type);
    walker.sparesCode = false;
    if (physical < 0) {
      return physical == PageWalker.TOUCHES_CODE ? UNCACHED : (int) ~physical;
    }
    return contexts.current().find(tlb(type), address) == 0 ? UNCACHED : FILLED;
  }

  /** Returns the code page at an address, or null if that is not in RAM. */
  public CodePage codeAt(long address) {
    CodePage known = contexts.current().findCode(address);
    if (known != null) {
      return known;
    }
    long physical = physical(address, Access.FETCH);
    return isRam(physical) ? contexts.codePages.map(contexts.current(), address, physical) : null;
  }

  /** Raises the fault that an access of at most a page would raise. */
  public void probe(long address, int length, Access type) {
    probe(contexts.current(), address, length, type);
  }

  private void probe(Context context, long address, int length, Access type) {
    Fault.require(PageEntry.isCanonical(address + length - 1));
    physical(context, address, type);
    if (length > room(address)) {
      physical(context, address + room(address), type);
    }
  }

  // Accesses of up to eight bytes

  /** Reads a value of up to eight bytes, and zero-extends it. */
  public long read(long address, int size) {
    notice(address, size, Access.READ);
    return read(contexts.current(), address, size);
  }

  public void write(long address, int size, long value) {
    write(contexts.current(), address, size, value);
    notice(address, size, Access.WRITE);
  }

  /** Reads a value with the rights of the kernel, as the processor does from its own tables. */
  public long readSystem(long address, int size) {
    return read(contexts.kernel(), address, size);
  }

  public void writeSystem(long address, int size, long value) {
    write(contexts.kernel(), address, size, value);
  }

  private void notice(long address, int length, Access type) {
    if (listener != null) {
      listener.accessed(address, length, type);
    }
  }

  private long read(Context context, long address, int size) {
    if (size <= room(address)) {
      return load(address, physical(context, address, Access.READ), size);
    }
    probe(context, address, size, Access.READ);
    long value = 0;
    for (int i = 0; i < size; i++) {
      value |= read(context, address + i, 1) << 8 * i;
    }
    return value;
  }

  private void write(Context context, long address, int size, long value) {
    if (size <= room(address)) {
      store(address, physical(context, address, Access.WRITE), size, value);
      return;
    }
    probe(context, address, size, Access.WRITE);
    long first = physical(context, address, Access.WRITE);
    long second = physical(context, address + room(address), Access.WRITE) - room(address);
    for (int i = 0; i < size; i++) {
      store(address + i, (i < room(address) ? first : second) + i, 1, value >> 8 * i);
    }
  }

  private long load(long address, long physical, int size) {
    if (observer.watches()) {
      observer.loaded(address, physical, size);
    }
    if (isRam(physical)) {
      return ram.read(physical, size);
    }
    return size < Long.BYTES
        ? bus.read(physical, size)
        : bus.read(physical, 4) | bus.read(physical + 4, 4) << 32;
  }

  private void store(long address, long physical, int size, long value) {
    if (!isRam(physical)) {
      bus.write(physical, Math.min(size, 4), value);
      if (size == Long.BYTES) {
        bus.write(physical + 4, 4, value >>> 32);
      }
      return;
    }
    long flipped = (ram.read(physical, size) ^ value) & -1L >>> Long.SIZE - 8 * size;
    if (observer.watches()) {
      observer.stored(address, physical, size, flipped);
    }
    if (flipped != 0) {
      contexts.changing(physical, size);
      ram.write(physical, size, value);
    }
  }

  // Accesses of up to a page

  public void read(long address, byte[] into, int length) {
    probe(address, length, Access.READ);
    notice(address, length, Access.READ);
    for (int done = 0; done < length; ) {
      int part = Math.min(length - done, room(address + done));
      loadBytes(address + done, physical(address + done, Access.READ), into, done, part);
      done += part;
    }
  }

  public void write(long address, byte[] source, int length) {
    probe(address, length, Access.WRITE);
    int first = Math.min(length, room(address));
    // The first part may change the page table of the second.
    long second = first < length ? physical(address + first, Access.WRITE) : 0;
    storeBytes(address, physical(address, Access.WRITE), source, 0, first);
    storeBytes(address + first, second, source, first, length - first);
    notice(address, length, Access.WRITE);
  }

  /**
   * Returns the size of the next access to a device: the widest that fits the bytes that are left.
   */
  private static int width(int left) {
    return Integer.highestOneBit(Math.min(left, Long.BYTES));
  }

  private void loadBytes(long address, long physical, byte[] into, int from, int length) {
    if (isRam(physical) && !observer.watches()) {
      ram.bytes.get(physical, into, from, length);
      return;
    }
    for (int done = 0; done < length; ) {
      long value = load(address + done, physical + done, width(length - done));
      for (int left = width(length - done); left > 0; left--, value >>= 8) {
        into[from + done++] = (byte) value;
      }
    }
  }

  private void storeBytes(long address, long physical, byte[] source, int from, int length) {
    if (isRam(physical) && !observer.watches()) {
      contexts.changing(physical, length);
      ram.changing(physical, length);
      ram.bytes.put(physical, source, from, length);
      return;
    }
    for (int done = 0; done < length; done += width(length - done)) {
      long value = 0;
      for (int i = width(length - done) - 1; i >= 0; i--) {
        value = value << 8 | source[from + done + i] & 0xff;
      }
      store(address + done, physical + done, width(length - done), value);
    }
  }
}
