/**
 * The format of snapshots. {@link vmft.snapshot.SnapshotWriter} turns the state of a running
 * machine into parts of at most 576 KiB, and {@link vmft.snapshot.SnapshotReader} restores a new
 * machine from them. The parts travel over the logging channel to a joining backup, or behind a
 * header into a file.
 *
 * <pre>
 *   live machine                                    new machine, equal image and configuration
 *   apply(Control CHECKPOINT), which is logged
 *   snapshot().nextPart() ... nextPart()     ──▶    restore(part) ... restore(part) returns true
 *   runs on and records                      ──▶    replays the log behind the checkpoint
 * </pre>
 *
 * <p>Numbers are big-endian, and data is compressed with zstd:
 *
 * <pre>
 *   part:     kind (1) | length (4) | CRC32C of kind, length and body (4) | body
 *   0 pages   size of the data (4) | page numbers (8 each)  | data       any number of parts
 *   1 blocks  size of the data (4) | block numbers (8 each) | data       any number of parts
 *   2 state   size of the data (4) | data                                any number of parts
 *   3 end     number of parts before this one (8)                        once
 * </pre>
 *
 * <p>Pages and blocks have 4096 bytes and appear in ascending order. Pages that contain only zeros
 * are left out. The data of all state parts together is one encoding of registers and devices,
 * which belongs to the board version in the machine's configuration. Earlier versions have less
 * state, and a restored machine takes the reset value for what is missing. So new state is always
 * appended to the old.
 */
package vmft.snapshot;
