package vmft.demo.bank;

import static vmft.nbd.store.FileStore.isZero;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32;

/**
 * The content of a bank's disk. Any bytes may be in the image; {@link #faults} lists sectors that
 * no bank could have written.
 *
 * <p>Sectors: superblock, two checkpoints written in turn, scratch space, journal. The journal
 * starts over when it is full.
 *
 * @param bank random number that identifies the bank
 * @param firstBalance of every account
 * @param journalBlocks capacity of the journal
 * @param checkpoints the complete ones, oldest first; at most two
 * @param journal its complete blocks by number
 */
public record BankImage(
    long bank,
    int firstBalance,
    int journalBlocks,
    List<Checkpoint> checkpoints,
    NavigableMap<Long, JournalBlock> journal,
    List<String> faults) {
  static final int SECTOR_BYTES = 512;
  static final int ACCOUNTS = 2016;

  static final int CHECKPOINT_START = 8;
  static final int PARTS = 5;
  static final int PART_SECTORS = 8;
  static final int CHECKPOINT_SECTORS = PARTS * PART_SECTORS;
  static final int SCRATCH_START = CHECKPOINT_START + 2 * CHECKPOINT_SECTORS;
  static final int SCRATCH_SECTORS = 256 * 8;
  static final int JOURNAL_START = SCRATCH_START + SCRATCH_SECTORS;
  private static final int MAX_SECTORS = JOURNAL_START + 65_536;

  /**
   * Journal blocks that the guest writes concurrently; after a crash any of them may be missing.
   */
  static final int MAX_PENDING_BLOCKS = 32;

  private static final long MAGIC = 0x4b4e414254464d56L; // "VMFTBANK"

  /** An image does not belong to a bank. The message is one line for the user. */
  public static final class NotABankException extends Exception {
    NotABankException(String message) {
      super(message);
    }
  }

  /**
   * All balances at one point of the journal.
   *
   * @param number counts checkpoints from 1
   * @param block the first journal block that it does not include
   * @param transfer the last transfer that it includes
   */
  record Checkpoint(long number, long block, long transfer, long chain, List<Long> balances) {
    private static final int MAGIC = 0x31304342; // "BC01"
    private static final int HEADER_BYTES = 64;
    private static final int ACCOUNTS_PER_PART = ACCOUNTS / (PARTS - 1);

    /**
     * Parses a checkpoint. Returns empty unless all parts are complete and belong to one checkpoint
     * of this bank.
     */
    static Optional<Checkpoint> parse(ByteBuffer sectors, long bank) {
      List<Long> balances = new ArrayList<>();
      for (int part = 0; part < PARTS; part++) {
        int bytes = PART_SECTORS * SECTOR_BYTES;
        ByteBuffer in = sectors.slice(part * bytes, bytes).order(ByteOrder.LITTLE_ENDIAN);
        boolean complete =
            in.getInt(0) == MAGIC
                && in.getInt(4) == crc(in, 8)
                && in.getLong(8) == bank
                && in.getInt(48) == part
                && in.slice(16, 32).equals(sectors.slice(16, 32));
        if (!complete) {
          return Optional.empty();
        }
        for (int i = 0; i < ACCOUNTS_PER_PART && balances.size() < ACCOUNTS; i++) {
          balances.add(in.getLong(HEADER_BYTES + 8 * i));
        }
      }
      return Optional.of(
          new Checkpoint(
              sectors.getLong(16),
              sectors.getLong(24),
              sectors.getLong(32),
              sectors.getLong(40),
              balances));
    }

    long sum() {
      return balances.stream().mapToLong(Long::longValue).sum();
    }
  }

  static BankImage read(Path file) throws IOException, NotABankException {
    try (InputStream in = Files.newInputStream(file)) {
      return parse(in.readNBytes(MAX_SECTORS * SECTOR_BYTES));
    }
  }

  public static BankImage parse(byte[] image) throws NotABankException {
    ByteBuffer bytes = ByteBuffer.wrap(image);
    requireSectors(bytes, 1);
    ByteBuffer superblock = sectors(bytes, 0, 1);
    if (superblock.getLong(0) != MAGIC) {
      throw new NotABankException(
          isZero(superblock)
              ? "expected a bank's disk, found a blank one"
              : "expected a bank's disk, found another magic number in sector 0");
    }
    if (superblock.getInt(8) != crc(superblock, 12)) {
      throw new NotABankException("the checksum of the superblock is wrong");
    }
    expect("version", 1, superblock.getInt(12));
    expect("number of accounts", ACCOUNTS, superblock.getInt(24));
    expect("start of the scratch space", SCRATCH_START, superblock.getInt(32));
    expect("start of the journal", JOURNAL_START, superblock.getInt(40));
    long bank = superblock.getLong(16);
    int journalBlocks = superblock.getInt(44);
    requireSectors(bytes, JOURNAL_START + (long) journalBlocks);
    List<String> faults = new ArrayList<>();
    checkUnusedAndScratch(bytes, bank, faults);
    return new BankImage(
        bank,
        superblock.getInt(28),
        journalBlocks,
        checkpoints(bytes, bank),
        journal(bytes, bank, journalBlocks, faults),
        faults);
  }

  private static void expect(String what, int expected, int found) throws NotABankException {
    if (expected != found) {
      throw new NotABankException(
          "superblock: expected %s %d, found %d".formatted(what, expected, found));
    }
  }

  private static void requireSectors(ByteBuffer image, long count) throws NotABankException {
    long found = image.capacity() / SECTOR_BYTES;
    if (found < count) {
      throw new NotABankException(
          "expected at least %d sectors of 512 bytes, found %d".formatted(count, found));
    }
  }

  private static ByteBuffer sectors(ByteBuffer image, int first, int count) {
    return image.slice(first * SECTOR_BYTES, count * SECTOR_BYTES).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static void checkUnusedAndScratch(ByteBuffer image, long bank, List<String> faults) {
    for (int number = 1; number < JOURNAL_START; number++) {
      ByteBuffer sector = sectors(image, number, 1);
      if (number < CHECKPOINT_START && !isZero(sector)) {
        faults.add("sector %d: expected zeros, found something else".formatted(number));
      }
      if (number >= SCRATCH_START && !isZero(sector) && !isScratch(sector, bank, number)) {
        faults.add(
            "sector %d: expected zeros or its own scratch pattern, found something else"
                .formatted(number));
      }
    }
  }

  /** The guest fills scratch sectors with xorshift64* numbers (Vigna 2016), see lib/prng.h. */
  private static boolean isScratch(ByteBuffer sector, long bank, long number) {
    if (sector.getLong(0) != bank || sector.getLong(16) != number) {
      return false;
    }
    long state = (bank ^ sector.getLong(8) * 0x9e3779b97f4a7c15L ^ number) | 1;
    for (int at = 24; at < SECTOR_BYTES; at += 8) {
      state ^= state >>> 12;
      state ^= state << 25;
      state ^= state >>> 27;
      if (sector.getLong(at) != state * 0x2545f4914f6cdd1dL) {
        return false;
      }
    }
    return true;
  }

  /** An incomplete checkpoint was being written when the machine stopped; the other one counts. */
  private static List<Checkpoint> checkpoints(ByteBuffer image, long bank) {
    List<Checkpoint> complete = new ArrayList<>();
    for (int half = 0; half < 2; half++) {
      int start = CHECKPOINT_START + half * CHECKPOINT_SECTORS;
      Checkpoint.parse(sectors(image, start, CHECKPOINT_SECTORS), bank).ifPresent(complete::add);
    }
    complete.sort(Comparator.comparingLong(Checkpoint::number));
    return complete;
  }

  private static NavigableMap<Long, JournalBlock> journal(
      ByteBuffer image, long bank, int capacity, List<String> faults) {
    NavigableMap<Long, JournalBlock> blocks = new TreeMap<>();
    for (int place = 0; place < capacity; place++) {
      ByteBuffer sector = sectors(image, JOURNAL_START + place, 1);
      Optional<JournalBlock> found = JournalBlock.parse(sector, bank);
      if (found.isEmpty() && !isZero(sector)) {
        faults.add(
            "sector %d: expected zeros or a complete journal block, found neither"
                .formatted(JOURNAL_START + place));
      } else if (found.isPresent()) {
        JournalBlock block = found.get();
        if (Math.floorMod(block.number(), capacity) == place) {
          block.fault().ifPresent(faults::add);
          blocks.put(block.number(), block);
        } else {
          faults.add(
              "sector %d: journal block %d does not belong here"
                  .formatted(JOURNAL_START + place, block.number()));
        }
      }
    }
    return blocks;
  }

  /** The CRC-32 of everything from an offset on. */
  static int crc(ByteBuffer bytes, int offset) {
    CRC32 crc = new CRC32();
    crc.update(bytes.duplicate().position(offset));
    return (int) crc.getValue();
  }
}
