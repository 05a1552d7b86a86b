/**
 * A cluster on this computer, made of real processes: the arbiter's three replicas, the virtual
 * switch, disk servers, and pairs of primary and backup. Demos and tests kill, freeze and partition
 * them.
 *
 * <p>{@link vmft.cluster.Cluster} starts everything and stops it. Each {@link
 * vmft.cluster.VmftProcess} has one thread that collects its events.
 */
package vmft.cluster;
