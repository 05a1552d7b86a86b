package vmft.sim.volume;

import static vmft.sim.volume.SimCopy.BLOCK;
import static vmft.sim.volume.SimCopy.SECTOR;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import vmft.sim.EventLog;
import vmft.sim.EventQueue;
import vmft.sim.FaultyFile;
import vmft.sim.Report;
import vmft.sim.Report.Figure;
import vmft.sim.SimRandom;
import vmft.sim.Violation;
import vmft.sim.volume.VolumePair.Request;
import vmft.volume.Layout;

/**
 * Runs one seed: a guest's requests, joins and takeovers, kills and power cuts at any write, and
 * disks that flip bits, lose or misdirect writes, or get a file from the past. In every third run,
 * flushes fail, and page caches hide that and some of the damage.
 */
public final class VolumeSimulation {
  private static final int STEPS = 150;

  private final SimRandom random;
  private final EventLog log;
  private final Layout layout;
  private final List<SimCopy> copies;
  private final BlockChecker checker;
  private final VolumePair pair;

  /** What a backup program has saved of each file. */
  private final Map<FaultyFile, byte[]> past = new HashMap<>();

  /** The number of faults that the disks will still have. A quarter of the runs has none. */
  private int faultsLeft;

  private final boolean tablesFail;
  private final boolean cachesLie;

  private VolumeSimulation(long seed, Consumer<String> story, VolumeBug bug) {
    random = new SimRandom(SimRandom.mix(seed));
    log = new EventLog(new EventQueue(), story);
    layout = new Layout(SECTOR * random.between(20, 100), BLOCK, (int) random.between(2, 8));
    copies = List.of(new SimCopy("a", layout, random, bug), new SimCopy("b", layout, random, bug));
    checker = new BlockChecker(copies, log);
    pair = new VolumePair(copies, layout, checker, random, bug, this::tell);
    faultsLeft = random.chance(25) ? 0 : 1 << random.below(4);
    tablesFail = random.chance(40);
    cachesLie = Math.floorMod(seed, 3) == 2;
  }

  /**
   * Runs a seed to its end, or to the first broken promise.
   *
   * @param story receives every event as a line of text; null for none
   */
  public static Report run(long seed, Consumer<String> story) {
    return run(seed, story, VolumeBug.NONE);
  }

  static Report run(long seed, Consumer<String> story, VolumeBug bug) {
    VolumeSimulation simulation = new VolumeSimulation(seed, story, bug);
    return Report.of(seed, " --volumes", simulation.log, simulation::run);
  }

  private void tell(String event) {
    log.add(event, 0, () -> "");
  }

  private void run() {
    try {
      for (int step = 0; step < STEPS; step++) {
        survive(this::step);
        checker.checkReports();
      }
      settle();
    } catch (BlockChecker.Waived e) {
      // the run has nothing left to compare with
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void survive(VolumePair.Upkeep step) throws IOException {
    try {
      step.run();
    } catch (SimCopy.Killed e) {
      survive(() -> crash(e.copy));
    }
  }

  private void step() throws IOException {
    int dice = random.below(100);
    SimCopy some = copies.get(random.below(2));
    if (dice < 5) {
      damage(some);
    } else if (dice < 8) {
      past.put(some.image, some.image.copy(0, layout.bytes()));
      past.put(some.table, some.table.copy(0, layout.tableBytes()));
    } else if (!pair.runs()) {
      pair.start();
    } else if (dice < 50) {
      log.count(Figure.DISK_REQUESTS);
      pair.request(request());
    } else if (dice < 80) {
      advanceBackup();
    } else if (dice < 90) {
      cool();
    } else if (dice < 93) {
      scrub(some);
    } else {
      disturb(some);
    }
  }

  private Request request() {
    int sectors = (int) layout.bytes() / SECTOR;
    int first = random.below(sectors);
    int kind = random.below(10);
    if (kind == 0) {
      return Request.FLUSH;
    }
    if (kind < 6) {
      int count = 1 + random.below(Math.min(24, sectors - first));
      return new Request(first * SECTOR, count * SECTOR, null);
    }
    // A write that fails must change nothing, so it is a part of one block, or whole blocks.
    int offset = kind == 6 ? first * SECTOR : first * SECTOR / BLOCK * BLOCK;
    int length =
        kind == 6 ? SECTOR : (int) Math.min(layout.bytes() - offset, BLOCK * random.between(1, 6));
    return new Request(offset, length, random.chance(15) ? new byte[length] : random.bytes(length));
  }

  private void advanceBackup() throws IOException {
    if (pair.other.checked == null && random.chance(30)) {
      log.count(Figure.BACKUPS);
      pair.beginJoin();
    }
    for (int steps = random.below(5); steps > 0 && pair.advanceBackup(); steps--) {}
  }

  /** No backup lags as long as a zone stays hot. */
  private void cool() throws IOException {
    pair.catchUp();
    tell("the zones cool down");
    for (SimCopy copy : copies) {
      if (copy.checked != null) {
        copy.cool();
      }
    }
  }

  private void scrub(SimCopy copy) throws IOException {
    if (copy == pair.live || pair.isProtected()) {
      tell(copy + " scrubs");
      copy.checked.scrubTable();
      for (int region = 0; region < layout.regions(); region++) {
        int number = region;
        pair.guarded(() -> copy.checked.scrub(number));
      }
    }
  }

  private void disturb(SimCopy some) throws IOException {
    switch (random.below(cachesLie ? 9 : 6)) {
      case 0 -> {
        pair.stop();
        // Only a start reads the headers and summaries.
        for (int faults = random.below(3); faults > 0; faults--) {
          damage(pair.live);
        }
      }
      case 1 -> {
        if (pair.handOver()) {
          log.count(Figure.TAKEOVERS);
        }
      }
      case 2 -> crash(some);
      case 3 -> blackout();
      case 6, 7, 8 -> {
        boolean ofTable = random.chance(25);
        tell("%s: the next flush of the %s fails".formatted(some, ofTable ? "table" : "image"));
        some.failNextFlush(ofTable ? some.table : some.image);
      }
      default -> some.accessesLeft = random.below(8);
    }
  }

  private void crash(SimCopy copy) throws IOException {
    if (random.chance(30)) {
      blackout();
      return;
    }
    if (random.chance(50)) {
      tell(copy + " is killed");
      copy.kill();
    } else {
      tell(copy + " loses its power");
      log.count(Figure.POWER_FAILURES);
      copy.losePower();
    }
    pair.onDeath(copy);
  }

  private void blackout() {
    tell("both hosts lose their power");
    log.count(Figure.POWER_FAILURES);
    copies.forEach(SimCopy::losePower);
    pair.onBlackout();
    pair.other.hasPower = random.chance(80);
  }

  private void damage(SimCopy copy) {
    if (faultsLeft == 0) {
      return;
    }
    faultsLeft--;
    log.count(Figure.FAULTS);
    boolean ofTable = tablesFail && random.chance(50);
    FaultyFile file = ofTable ? copy.table : copy.image;
    copy.tableFaults += ofTable ? 1 : 0;
    copy.imageFaults += ofTable ? 0 : 1;
    String name = "%s: the %s ".formatted(copy, ofTable ? "table" : "image");
    int kind = random.below(5);
    if (ofTable && copy.checked == null && kind == 1) {
      tell(name + "is missing, as after an older release");
      file.replace(new byte[(int) file.bytes()]);
    } else if ((kind == 0 || (kind == 2 && copy.checked == null)) && past.containsKey(file)) {
      tell(name + "is replaced by an earlier one");
      file.replace(past.get(file));
    } else if (kind == 1 || kind == 2) {
      file.next = kind == 1 ? FaultyFile.Fault.LOST : FaultyFile.Fault.MISDIRECTED;
      tell(name + "has its next write " + file.next);
    } else {
      int start = ofTable && random.chance(80) ? Layout.HEADERS_END : 0;
      int offset = start + random.below(ofTable && start == 0 ? 64 : (int) file.bytes() - start);
      if (cachesLie && random.chance(50)) {
        tell(name + "has a flipped bit behind its cache in byte " + offset);
        file.flipBitBehindCache(offset);
      } else {
        tell(name + "has a flipped bit in byte " + offset);
        file.flipBit(offset);
      }
    }
  }

  /** Ends all faults. The machine then gets a backup, and a scrub makes both copies equal. */
  private void settle() throws IOException {
    tell("the faults end");
    for (SimCopy copy : copies) {
      copy.accessesLeft = -1;
      copy.hasPower = true;
      copy.image.next = FaultyFile.Fault.NONE;
      copy.table.next = FaultyFile.Fault.NONE;
      copy.image.onFailedFlush = null;
      copy.table.onFailedFlush = null;
    }
    if (!pair.runs()) {
      pair.start();
    }
    while (pair.advanceBackup()) {}
    if (!pair.isProtected()) {
      pair.beginJoin();
      while (pair.advanceBackup()) {}
    }
    Violation.unless(pair.isProtected(), "a join ends with a backup", () -> "there is none");
    for (SimCopy copy : copies) {
      scrub(copy);
    }
    checker.onScrubbed(pair.live);
    for (int offset = 0; offset < layout.bytes(); offset += BLOCK) {
      pair.request(new Request(offset, (int) Math.min(BLOCK, layout.bytes() - offset), null));
    }
    checker.checkReports();
  }
}
