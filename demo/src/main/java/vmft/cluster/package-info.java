/**
 * The real processes that demos, soaks, benchmarks and tests run.
 *
 * <ul>
 *   <li>A {@link vmft.cluster.HostGroup} has three hosts as operators run them. Whole hosts fail.
 *   <li>A {@link vmft.cluster.Cluster} has single parts: arbiter, switch, disk servers and a {@link
 *       vmft.cluster.Pair}. It serves experiments that cut one link or freeze one process, and
 *       proofs that read each replica's trace. The failover demos run its pair on a group's hosts.
 * </ul>
 */
package vmft.cluster;
