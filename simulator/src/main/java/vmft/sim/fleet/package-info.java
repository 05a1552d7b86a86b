/**
 * Simulates whole fleets in virtual time. It runs the real loops of {@link vmft.host.loops}, the
 * arbiter's real table, and for durable machines the real replicas and stores. The classes here
 * stand for what is outside those: processes, folders, the network and Raft.
 */
package vmft.sim.fleet;
