package vmft.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A table for the terminal. An empty cell becomes a dash, so that scripts can split lines at
 * blanks.
 */
final class Columns {
  private final List<List<String>> rows = new ArrayList<>();

  Columns(String... heads) {
    add(heads);
  }

  void add(String... cells) {
    rows.add(Stream.of(cells).map(it -> it.isEmpty() ? "-" : it).toList());
  }

  @Override
  public String toString() {
    String format =
        IntStream.range(0, rows.get(0).size())
            .mapToObj(column ->
                "%-"
                    + rows.stream().mapToInt(it -> it.get(column).length()).max().orElseThrow()
                    + "s")
            .collect(Collectors.joining("  "));
    return rows.stream()
        .map(it -> format.formatted(it.toArray()).stripTrailing())
        .collect(Collectors.joining("\n"));
  }
}
