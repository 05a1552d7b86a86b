/**
 * Runs a replica on a real host: one thread with a duty cycle, sockets, the console, the arbiter.
 * Start at {@link vmft.replica.runtime.RunningReplica}. Network threads only deposit; everything
 * else happens on the replica's thread.
 */
package vmft.replica.runtime;
