/**
 * Benchmarks of counting, recording and protection. Each figure is compared with a reference from
 * the same run on the same machine; {@code docs/BENCHMARKS.md} explains them.
 *
 * <p>A benchmark runs some {@link vmft.bench.Row rows} in turn, each a different way to run the
 * same {@link vmft.bench.Guest guest}, and summarizes their laps as a {@link vmft.bench.Section
 * section}.
 */
package vmft.bench;
