/** Machines on disk: snapshot files, and the checkpoints beside a trace. */
package vmft.store;
