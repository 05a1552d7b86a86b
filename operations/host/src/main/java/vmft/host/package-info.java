/**
 * The control plane, and {@link vmft.host.HostService}, which every host runs. No host leads the
 * others: each one reads the same records at the arbiter and applies the same pure functions.
 *
 * <p>Read the packages in this order:
 *
 * <ol>
 *   <li>{@link vmft.host.records}: what the arbiter knows about hosts and machines.
 *   <li>{@link vmft.host.decisions}: what a host, a replica or a command does about that.
 *   <li>{@link vmft.host.loops}: the control loops that carry the decisions out.
 *   <li>{@link vmft.host.files}: what a host keeps of a machine on its disk.
 *   <li>{@link vmft.host.archive}: the copies that restic keeps for later.
 *   <li>{@link vmft.host.commands}: what runs when an operator types a command.
 * </ol>
 *
 * <p>{@link vmft.host.decisions.Placement} says which host starts a machine after a power cut, and
 * {@link vmft.host.decisions.Retention} why a copy may be deleted.
 *
 * <p>The simulator runs the first three packages unchanged. In production, {@link
 * vmft.host.adapters} gives the loops threads and a network, and {@link vmft.host.agent} gives them
 * a replica.
 */
package vmft.host;
