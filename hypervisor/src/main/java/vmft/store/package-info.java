/**
 * Machines on disk: snapshot files, the checkpoints beside a trace, and the {@link
 * vmft.store.Store} of a durable machine. {@code docs/reference/DURABILITY.md} has the rules of the
 * store.
 *
 * <p>A store is a folder. Its format is 1, and positions count log entries since its creation.
 *
 * <ul>
 *   <li>{@code NUMBER-POSITION-MILLIS.full} is a checkpoint: a snapshot file whose header also has
 *       {@code console}.
 *   <li>{@code NUMBER-POSITION-MILLIS.changes} is the same with {@code onlyChanges}: the pages that
 *       have changed since checkpoint NUMBER - 1. A {@code .full} of the same name replaces it.
 *   <li>{@code NUMBER-POSITION-SALT.log} has the records of {@code RecordCodec} from that position
 *       on, then up to 256 KiB of zeros. A sync is faster if it only overwrites those.
 *   <li>{@code NUMBER-BYTES-synced} is empty, and says how much of log file NUMBER has been synced.
 *       A new one replaces it at most ten times a second.
 * </ul>
 *
 * <p>A checkpoint gets its name only when it is synced, as are the log up to it and the volume. The
 * primary logs one after 3 s of the guest's work, 64 MiB of log, 256 MiB of writes, or a minute.
 * When the changes reach half the size of the last full checkpoint, a full one is written in the
 * background.
 */
package vmft.store;
