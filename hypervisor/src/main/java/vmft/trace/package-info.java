/**
 * Trace files: the log of a machine on disk, for offline replay and debugging. {@link
 * vmft.trace.TraceWriter} writes them, {@link vmft.trace.TraceReader} reads them. {@code
 * docs/WIRE.md} describes the format.
 */
package vmft.trace;
