package vmft.demo.bank;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * One sector of the journal: up to seven transfers. Every transfer contains a hash over all
 * transfers before it, the <em>chain</em>, so nothing can be lost, repeated or reordered unnoticed.
 *
 * @param number counts blocks from 0
 * @param first number of its first transfer
 * @param chain before its first transfer
 */
record JournalBlock(long number, long first, long chain, List<Transfer> transfers) {
  private static final int MAGIC = 0x31304a42; // "BJ01"
  private static final int MAX_TRANSFERS = 7;
  private static final int HEADER_BYTES = 64;

  /**
   * A transfer in the journal.
   *
   * @param number counts transfers from 1
   * @param client 0 for the bank itself
   * @param request sequence number of the client's request
   * @param fromBalance afterwards
   * @param toBalance afterwards
   */
  record Transfer(
      long number,
      long client,
      long request,
      int from,
      int to,
      long amount,
      long fromBalance,
      long toBalance,
      long chain) {
    static final int BYTES = 64;

    static Transfer parse(ByteBuffer sector, int offset) {
      return new Transfer(
          sector.getLong(offset),
          sector.getLong(offset + 8),
          sector.getLong(offset + 16),
          sector.getInt(offset + 24),
          sector.getInt(offset + 28),
          sector.getLong(offset + 32),
          sector.getLong(offset + 40),
          sector.getLong(offset + 48),
          sector.getLong(offset + 56));
    }

    /** The chain including this transfer, given the one before it. */
    long chainAfter(long before) {
      long accounts = (long) from << 32 | to & 0xffff_ffffL;
      long chain = before;
      for (long value : new long[] {number, client, request, accounts, amount}) {
        chain = mix(chain, value);
      }
      return chain;
    }

    boolean isOwn() {
      return client == 0;
    }

    @Override
    public String toString() {
      return "transfer %d (%d from %d to %d, %s)"
          .formatted(
              number,
              amount,
              from,
              to,
              isOwn() ? "by the bank" : "client %x request %d".formatted(client, request));
    }
  }

  /** One step of the chain, as the guest computes it. */
  static long mix(long hash, long value) {
    long product = (hash ^ value) * 0x9e3779b97f4a7c15L;
    return product ^ product >>> 29;
  }

  /** Parses a sector. Returns empty unless it is a complete block of this bank. */
  static Optional<JournalBlock> parse(ByteBuffer sector, long bank) {
    int count = sector.getInt(40);
    boolean complete =
        sector.getInt(0) == MAGIC
            && sector.getInt(4) == BankImage.crc(sector, 8)
            && sector.getLong(8) == bank
            && count >= 1
            && count <= MAX_TRANSFERS;
    if (!complete) {
      return Optional.empty();
    }
    List<Transfer> transfers =
        IntStream.range(0, count)
            .mapToObj(i -> Transfer.parse(sector, HEADER_BYTES + i * Transfer.BYTES))
            .toList();
    return Optional.of(
        new JournalBlock(sector.getLong(16), sector.getLong(24), sector.getLong(32), transfers));
  }

  /** The number of its last transfer. */
  long last() {
    return first + transfers.size() - 1;
  }

  /** The chain after its last transfer. */
  long chainAfter() {
    return transfers.getLast().chain();
  }

  boolean follows(JournalBlock other) {
    return first == other.last() + 1 && chain == other.chainAfter();
  }

  /** The first inconsistency within the block. */
  Optional<String> fault() {
    long expected = first;
    long before = chain;
    for (Transfer transfer : transfers) {
      if (transfer.number() != expected) {
        return Optional.of(
            "journal block %d: expected transfer %d, found %s"
                .formatted(number, expected, transfer));
      }
      before = transfer.chainAfter(before);
      if (transfer.chain() != before) {
        return Optional.of(
            "journal block %d: %s does not continue the chain".formatted(number, transfer));
      }
      expected++;
    }
    return Optional.empty();
  }
}
