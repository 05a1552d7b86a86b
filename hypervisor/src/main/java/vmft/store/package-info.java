/**
 * Machines on disk: snapshot files, the checkpoints beside a trace, and the {@link
 * vmft.store.Store} of a durable machine. {@code docs/DURABILITY.md} describes the store.
 */
package vmft.store;
