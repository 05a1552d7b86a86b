/**
 * The single parts as real processes: the arbiter's three replicas, the virtual switch, disk
 * servers, and pairs of primary and backup. They serve experiments that cut one link or freeze one
 * process, and proofs that read each replica's trace. Whole hosts fail in a {@code
 * vmft.demo.harness.HostGroup}.
 *
 * <p>{@link vmft.cluster.Cluster} starts everything and stops it. Each {@link
 * vmft.cluster.VmftProcess} has one thread that collects its events.
 */
package vmft.cluster;
