package vmft.amd64.jit.memory;

/** All {@link CodePage}s, by their number and by their place in RAM. */
public final class CodePages {
  public static final int MAX_PAGES = 1 << 15;

  /** The number that stands for no page. No context has an address under it. */
  public static final int NO_PAGE = 0;

  /**
   * The number of stores to a code page after which it is dropped. Java performs each, which by
   * then has cost more than translating the page again.
   */
  private static final int MAX_STORES = 4096;

  /** The owner of the pages' generated code. */
  @FunctionalInterface
  public interface Owner {
    /** Drops the blocks with any of these bytes. Returns false if the whole page has to go. */
    boolean dropBlocks(CodePage page, int offset, int length);
  }

  private Owner owner;
  private final Contexts contexts;
  private final CodePage[] byPlace;
  private final CodePage[] byNumber = new CodePage[MAX_PAGES];
  private int numbers = NO_PAGE + 1;

  CodePages(Contexts contexts, int pagesOfRam) {
    this.contexts = contexts;
    byPlace = new CodePage[pagesOfRam];
  }

  public void setOwner(Owner next) {
    owner = next;
  }

  public CodePage get(int number) {
    return byNumber[number];
  }

  /** Whether there may be no numbers left for the pages of the next instruction. */
  public boolean isFull() {
    return numbers > MAX_PAGES - 4;
  }

  boolean has(int page) {
    return byPlace[page] != null;
  }

  /**
   * Finds or creates the code page for a physical address, and gives it this virtual address in the
   * context. A new code page is protected against stores.
   */
  CodePage map(Context context, long address, long physical) {
    int place = Contexts.page(physical);
    CodePage page = byPlace[place];
    while (page != null && page.mode != context.codeMode()) {
      page = page.other;
    }
    if (page == null) {
      contexts.protect(place);
      contexts.guarded.setPage(place, true);
      page = new CodePage(numbers++, physical & -Context.PAGE, context.codeMode(), byPlace[place]);
      byPlace[place] = page;
      byNumber[page.number] = page;
      unmap(page);
    }
    if (context.map(address & -Context.PAGE, page)) {
      contexts.outdateCode();
    }
    return page;
  }

  private void unmap(CodePage page) {
    contexts.all().forEach(context -> context.unmap(page.number));
  }

  void introduce(Context created) {
    for (int number = 0; number < numbers; number++) {
      created.unmap(number);
    }
  }

  /** Drops the code that has been generated from any of these bytes. */
  void changing(long physical, int length) {
    int place = Contexts.page(physical);
    int offset = (int) physical & Context.PAGE - 1;
    for (CodePage page = byPlace[place]; page != null; page = page.other) {
      int next = page.translated.nextSetBit(offset);
      boolean hits = next >= 0 && next < offset + length;
      if (length == Context.PAGE
          || ++page.stores > MAX_STORES
          || hits && !owner.dropBlocks(page, offset, length)) {
        drop(place);
        return;
      }
      if (hits) {
        contexts.outdateCode();
      }
    }
  }

  private void drop(int place) {
    for (CodePage page = byPlace[place]; page != null; page = page.other) {
      unmap(page);
    }
    byPlace[place] = null;
    contexts.outdateCode();
  }

  /** Drops all pages. Their numbers are used again, so no code may remain. */
  public void clear() {
    for (int number = NO_PAGE + 1; number < numbers; number++) {
      byPlace[Contexts.page(byNumber[number].physical)] = null;
      byNumber[number] = null;
    }
    numbers = NO_PAGE + 1;
    contexts.all().forEach(Context::forgetCodePages);
    contexts.outdateCode();
  }
}
