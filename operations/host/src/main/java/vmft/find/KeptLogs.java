package vmft.find;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import vmft.host.files.ConsoleLog;
import vmft.host.files.ConsoleLog.Piece;
import vmft.host.files.ConsoleRooms;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;

/**
 * The output of a machine that its hosts have kept; see {@link ConsoleRooms}.
 *
 * @param pieces in order, each byte once
 * @param blueprint empty for a machine that was started by hand
 */
public record KeptLogs(List<Piece> pieces, Optional<Blueprint> blueprint) {
  /** A room has at most this many pages. */
  private static final int MAX_PAGES = 64;

  /** Says which older pages of a room are of use. */
  @FunctionalInterface
  public interface Depth {
    boolean needsMore(String room, List<Piece> newer);
  }

  /** Answers the questions of {@link ConsoleRooms}, for one host. */
  @FunctionalInterface
  private interface Source {
    byte[] ask(String question) throws IOException;
  }

  /**
   * Asks all hosts that are up.
   *
   * @param notes receives a line for each one that does not answer
   */
  public static KeptLogs of(FoundMachine machine, Depth depth, Consumer<String> notes)
      throws IOException {
    List<MachineFolder> own =
        machine instanceof FoundMachine.Local local
            ? local.folder().replicaFolders()
            : machine.list().hosts().map(it -> MachineFolder.of(it, machine.name())).stream()
                .toList();
    Optional<Blueprint> blueprint = machine.checkup().flatMap(it -> it.machine().blueprint());
    for (MachineFolder folder : own) {
      blueprint = blueprint.isPresent() ? blueprint : folder.remembered();
    }
    List<Piece> all = new ArrayList<>();
    if (blueprint.isPresent()) {
      String life = blueprint.get().life();
      for (MachineFolder folder : own) {
        all.addAll(read(folder::consoleRecords, life, depth));
      }
      if (machine instanceof FoundMachine.Listed && machine.list().fleet().isPresent()) {
        all.addAll(ofOtherHosts(machine, life, depth, notes));
      }
    }
    return new KeptLogs(merged(all), blueprint);
  }

  /** A host of vmft 1.3 has only the first page of the common room. */
  private static List<Piece> read(Source host, String life, Depth depth) throws IOException {
    List<Piece> all = new ArrayList<>();
    String names = new String(host.ask(life + " " + ConsoleRooms.NAMES), UTF_8);
    for (String room : names.split("\n", -1)) {
      List<Piece> found = new ArrayList<>();
      for (int page = 0; page == 0 || (page < MAX_PAGES && depth.needsMore(room, found)); page++) {
        String question = ConsoleRooms.question(room, page);
        byte[] records = host.ask(question.isEmpty() ? life : life + " " + question);
        if (!found.addAll(ConsoleLog.parse(ByteBuffer.wrap(records)))) {
          break;
        }
      }
      all.addAll(found);
    }
    return all;
  }

  private static List<Piece> ofOtherHosts(
      FoundMachine machine, String life, Depth depth, Consumer<String> notes) {
    Fleet fleet = machine.list().fleet().orElseThrow();
    Neighbours neighbours =
        new Neighbours(machine.list().hosts().orElseThrow(), machine.list().tls(), () -> fleet);
    List<Piece> pieces = new ArrayList<>();
    for (HostRecord host : fleet.hosts()) {
      boolean serves = host.filesAt().isPresent() && fleet.isUp(host.name());
      try {
        if (serves && !host.name().equals(neighbours.hosts().self())) {
          pieces.addAll(
              read(it -> neighbours.consoleRecords(host.name(), machine.name(), it), life, depth));
        }
      } catch (IOException e) {
        notes.accept(
            "WARNING: the output that only %s has is missing: %s"
                .formatted(host.name(), e.getMessage()));
      }
    }
    return pieces;
  }

  /**
   * Returns the pieces before the first gap among the last bytes of a run. The rooms are read one
   * after the other, so a machine that prints meanwhile leaves such gaps.
   */
  public List<Piece> withoutRecentGaps(long run, int bytes) {
    for (int i = 1; i < pieces.size(); i++) {
      Piece before = pieces.get(i - 1);
      if (before.run() == run
          && hasGap(before, pieces.get(i))
          && before.end() > pieces.getLast().end() - bytes) {
        return pieces.subList(0, i);
      }
    }
    return pieces;
  }

  /** Returns the piece from which on nothing is missing, unless nothing is missing at all. */
  public static Optional<Piece> afterLastGap(List<Piece> pieces) {
    return IntStream.range(1, pieces.size())
        .filter(it -> hasGap(pieces.get(it - 1), pieces.get(it)))
        .mapToObj(pieces::get)
        .reduce((_, later) -> later);
  }

  private static boolean hasGap(Piece before, Piece after) {
    return before.run() == after.run() && before.end() != after.offset();
  }

  /** Each byte gets its earliest time, because a new backup gets old output. */
  static List<Piece> merged(List<Piece> pieces) {
    Map<Long, TreeMap<Long, Piece>> runs = new TreeMap<>();
    pieces.stream()
        .sorted(Comparator.comparingLong(Piece::millis))
        .forEach(it -> fillGaps(runs.computeIfAbsent(it.run(), run -> new TreeMap<>()), it));
    return runs.values().stream().flatMap(it -> it.values().stream()).toList();
  }

  private static void fillGaps(TreeMap<Long, Piece> byOffset, Piece piece) {
    for (long at = piece.offset(); at < piece.end(); ) {
      Map.Entry<Long, Piece> before = byOffset.floorEntry(at);
      if (before != null && before.getValue().end() > at) {
        at = before.getValue().end();
      } else {
        Long next = byOffset.higherKey(at);
        long end = next == null ? piece.end() : Math.min(next, piece.end());
        ByteBuffer part = piece.output().slice((int) (at - piece.offset()), (int) (end - at));
        byOffset.put(at, new Piece(piece.run(), at, piece.millis(), part));
        at = end;
      }
    }
  }
}
