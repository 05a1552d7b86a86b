package vmft.fuzz.amd64;

import java.util.List;

/** A search for faults of the amd64 engine. A seed determines a program. */
public interface Amd64Fuzzer extends AutoCloseable {
  /** Runs one program. Returns what has gone wrong, or an empty text. */
  String run(long seed);

  /** Instructions of all programs so far. */
  long executed();

  /** The instructions that the programs so far should have tried, but have not. */
  default List<String> untried() {
    return List.of();
  }

  /** Lines for the summary of a search. */
  default List<String> remarks() {
    return List.of();
  }

  @Override
  default void close() {}
}
