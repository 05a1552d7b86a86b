package vmft.demo.bank;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.demo.bank.BankImage.Checkpoint;
import vmft.demo.bank.JournalBlock.Transfer;

/**
 * Audits a bank's disk from outside: the money adds up, the journal has no gap, the checkpoints
 * agree with it, and it contains exactly what clients requested and were told.
 *
 * <p>Remembers how far it has read, so that the same bank can be audited after every fault; what it
 * has seen must still be there the next time. Confined to one thread.
 */
public final class Audit {
  /** The accounts after everything audited so far; null before the first audit. */
  private Ledger ledger;

  /**
   * The outcome of an audit.
   *
   * @param findings what is wrong, one line each
   * @param transfers in the journal so far
   * @param newTransfers since the last audit
   * @param acknowledged transfers that clients know of
   */
  public record Result(List<String> findings, long transfers, int newTransfers, int acknowledged) {
    boolean passed() {
      return findings.isEmpty();
    }
  }

  /**
   * Audits an image that no one writes to.
   *
   * @param history of all clients since the last audit
   */
  public Result examine(BankImage image, TransferHistory history) {
    List<Transfer> added = new ArrayList<>();
    List<String> findings = examineBooks(image, added);
    findings.addAll(ClientAudit.compare(added, history.requests()));
    return result(findings, added, history.acknowledgements().count());
  }

  /** Audits an image without knowing what clients requested. */
  Result examine(BankImage image) {
    List<Transfer> added = new ArrayList<>();
    return result(examineBooks(image, added), added, 0);
  }

  private Result result(List<String> findings, List<Transfer> added, int acknowledged) {
    long transfers = ledger == null ? 0 : ledger.transfer;
    return new Result(findings, transfers, added.size(), acknowledged);
  }

  private List<String> examineBooks(BankImage image, List<Transfer> added) {
    List<String> findings = new ArrayList<>(image.faults());
    List<Checkpoint> checkpoints = image.checkpoints();
    if (checkpoints.isEmpty()) {
      findings.add("checkpoints: expected a complete one, found none");
      return findings;
    }
    checkSums(image, findings);
    if (ledger == null) {
      ledger = new Ledger(image);
    }
    if (ledger.bank != image.bank()) {
      findings.add("bank: expected the one audited before, found another");
      return findings;
    }
    checkRetained(image, findings);
    replayJournal(image, added, findings);
    checkEnd(image, checkpoints.getLast(), findings);
    return findings;
  }

  private static void checkSums(BankImage image, List<String> findings) {
    long expected = (long) BankImage.ACCOUNTS * image.firstBalance();
    for (Checkpoint checkpoint : image.checkpoints()) {
      if (checkpoint.sum() != expected) {
        findings.add(
            "checkpoint %d: expected balances that add up to %d, found %d"
                .formatted(checkpoint.number(), expected, checkpoint.sum()));
      }
    }
  }

  /** What was audited before and not yet overwritten must be unchanged. */
  private void checkRetained(BankImage image, List<String> findings) {
    long end = image.journal().isEmpty() ? 0 : image.journal().lastKey() + 1;
    long oldest = Math.max(0, end + BankImage.MAX_PENDING_BLOCKS - image.journalBlocks());
    JournalBlock before = null;
    for (long number = oldest; number < ledger.block; number++) {
      JournalBlock block = image.journal().get(number);
      if (block == null) {
        findings.add("journal: block %d is missing".formatted(number));
      } else if (before != null && !block.follows(before)) {
        findings.add("journal: block %d does not follow the one before it".formatted(number));
      }
      before = block;
    }
    if (before != null && before.chainAfter() != ledger.chain) {
      findings.add(
          "journal: the past of transfer %d has changed since the last audit"
              .formatted(ledger.transfer));
    }
  }

  private void replayJournal(BankImage image, List<Transfer> added, List<String> findings) {
    compareCheckpoints(image, findings);
    JournalBlock next = image.journal().get(ledger.block);
    while (next != null && ledger.isFollowedBy(next)) {
      ledger.apply(next, findings);
      added.addAll(next.transfers());
      compareCheckpoints(image, findings);
      next = image.journal().get(ledger.block);
    }
  }

  private void compareCheckpoints(BankImage image, List<String> findings) {
    for (Checkpoint checkpoint : image.checkpoints()) {
      if (checkpoint.block() == ledger.block) {
        ledger.compare(checkpoint).ifPresent(findings::add);
      }
    }
  }

  /** Blocks after a gap were in flight when the machine stopped, so they must be close to it. */
  private void checkEnd(BankImage image, Checkpoint last, List<String> findings) {
    if (last.block() > ledger.block) {
      findings.add(
          "journal: expected it to reach checkpoint %d at block %d, but it ends before block %d"
              .formatted(last.number(), last.block(), ledger.block));
    }
    long limit = ledger.block + BankImage.MAX_PENDING_BLOCKS;
    Map.Entry<Long, JournalBlock> stray = image.journal().ceilingEntry(limit);
    if (stray != null) {
      findings.add(
          "journal: it ends before block %d; expected nothing from block %d on, found block %d"
              .formatted(ledger.block, limit, stray.getKey()));
    }
  }

  /** The accounts, computed from the journal. */
  private static final class Ledger {
    final long bank;
    final long[] balances;

    /** The first journal block not yet applied. */
    long block;

    /** The last transfer applied. */
    long transfer;

    long chain;

    /** Starts at the first transfer, or at the older checkpoint if that part is overwritten. */
    Ledger(BankImage image) {
      bank = image.bank();
      Checkpoint oldest = image.checkpoints().get(0);
      Checkpoint last = image.checkpoints().getLast();
      if (image.journal().containsKey(0L) || last.block() == 0) {
        balances = new long[BankImage.ACCOUNTS];
        Arrays.fill(balances, image.firstBalance());
        chain = JournalBlock.mix(0, bank);
      } else {
        balances = oldest.balances().stream().mapToLong(Long::longValue).toArray();
        block = oldest.block();
        transfer = oldest.transfer();
        chain = oldest.chain();
      }
    }

    boolean isFollowedBy(JournalBlock next) {
      return next.number() == block && next.first() == transfer + 1 && next.chain() == chain;
    }

    void apply(JournalBlock next, List<String> findings) {
      next.transfers().forEach(made -> apply(made, findings));
      block = next.number() + 1;
      transfer = next.last();
      chain = next.chainAfter();
    }

    private void apply(Transfer made, List<String> findings) {
      if (!exists(made.from()) || !exists(made.to()) || made.from() == made.to()) {
        findings.add(made + ": expected two accounts below " + balances.length);
        return;
      }
      balances[made.from()] -= made.amount();
      balances[made.to()] += made.amount();
      boolean correct =
          made.amount() > 0
              && balances[made.from()] >= 0
              && balances[made.from()] == made.fromBalance()
              && balances[made.to()] == made.toBalance();
      if (!correct) {
        findings.add(
            "%s: expected balances %d and %d afterwards, found %d and %d"
                .formatted(
                    made,
                    balances[made.from()],
                    balances[made.to()],
                    made.fromBalance(),
                    made.toBalance()));
      }
    }

    private boolean exists(int account) {
      return account >= 0 && account < balances.length;
    }

    /** How a checkpoint at this point differs from the accounts. */
    Optional<String> compare(Checkpoint checkpoint) {
      if (checkpoint.transfer() != transfer || checkpoint.chain() != chain) {
        return Optional.of(
            "checkpoint %d: expected transfer %d and its chain before block %d, found transfer %d"
                .formatted(checkpoint.number(), transfer, block, checkpoint.transfer()));
      }
      for (int account = 0; account < balances.length; account++) {
        long found = checkpoint.balances().get(account);
        if (found != balances[account]) {
          return Optional.of(
              "checkpoint %d: account %d: expected %d, found %d"
                  .formatted(checkpoint.number(), account, balances[account], found));
        }
      }
      return Optional.empty();
    }
  }
}
