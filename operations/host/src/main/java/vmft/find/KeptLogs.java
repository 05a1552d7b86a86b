package vmft.find;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import vmft.host.files.ConsoleLog;
import vmft.host.files.ConsoleLog.Piece;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;

/**
 * The output of a machine that its hosts have kept; see {@link ConsoleLog}.
 *
 * @param pieces in order, each byte once
 * @param blueprint empty for a machine that was started by hand
 */
public record KeptLogs(List<Piece> pieces, Optional<Blueprint> blueprint) {
  /**
   * Asks all hosts that are up.
   *
   * @param notes receives a line for each one that does not answer
   */
  public static KeptLogs of(FoundMachine machine, Consumer<String> notes) throws IOException {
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
        all.addAll(ConsoleLog.parse(ByteBuffer.wrap(folder.consoleRecords(life))));
      }
      if (machine instanceof FoundMachine.Listed && machine.list().fleet().isPresent()) {
        all.addAll(ofOtherHosts(machine, life, notes));
      }
    }
    return new KeptLogs(merged(all), blueprint);
  }

  private static List<Piece> ofOtherHosts(
      FoundMachine machine, String life, Consumer<String> notes) {
    Fleet fleet = machine.list().fleet().orElseThrow();
    Neighbours neighbours =
        new Neighbours(machine.list().hosts().orElseThrow(), machine.list().tls(), () -> fleet);
    List<Piece> pieces = new ArrayList<>();
    for (HostRecord host : fleet.hosts()) {
      boolean serves = host.filesAt().isPresent() && fleet.isUp(host.name());
      try {
        if (serves && !host.name().equals(neighbours.hosts().self())) {
          byte[] records = neighbours.consoleRecords(host.name(), machine.name(), life);
          pieces.addAll(ConsoleLog.parse(ByteBuffer.wrap(records)));
        }
      } catch (IOException e) {
        notes.accept(
            "WARNING: the output that only %s has is missing: %s"
                .formatted(host.name(), e.getMessage()));
      }
    }
    return pieces;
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
