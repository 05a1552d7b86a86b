/**
 * Simulates whole fleets in virtual time: the real decisions of {@link vmft.fleet} and the real
 * table of the arbiter, with models of the processes that carry the decisions out. Each model names
 * the class whose order of steps it mirrors.
 */
package vmft.sim.fleet;
