/**
 * Benchmarks of counting, recording and protection. Each figure is compared with a reference from
 * the same run on the same machine; {@code docs/reference/BENCHMARKS.md} explains them.
 *
 * <p>In each repetition, a benchmark runs its contenders in turn on the {@link
 * vmft.bench.Workbench}, and adds their values to a {@link vmft.bench.Sheet}. That becomes a {@link
 * vmft.bench.Section} of the output.
 */
package vmft.bench;
