/**
 * Trace files: the log of a machine on disk, for offline replay and debugging. {@link
 * vmft.trace.TraceWriter} writes them, {@link vmft.trace.TraceReader} reads them.
 *
 * <p>Numbers are big-endian:
 *
 * <pre>
 *   file:     "vmftrace" | u32: 2 | header | block | marks | ... | index | footer
 *   section:  kind (1) | length (4) | CRC32C of kind, length and body (4) | body
 * </pre>
 *
 * <ul>
 *   <li>{@code H}, header: the {@code TraceHeader} of {@code trace.proto}.
 *   <li>{@code B}, block: first position (8), first count (8), number of entries (4), wall clock in
 *       ms since 1970 (8), packed size (4), entries compressed with zstd.
 *   <li>{@code M}, marks: see {@code MarkCodec}. Any number follow a block. Format 1 has none.
 *   <li>{@code I}, index, for each block: file offset (8), first position (8), first count (8),
 *       number of entries (4), wall clock (8).
 *   <li>{@code F}, footer: offset of the index (8).
 * </ul>
 *
 * <p>A block is written when its entries reach 64 KiB or it is one second old. A reader rebuilds a
 * missing index.
 */
package vmft.trace;
