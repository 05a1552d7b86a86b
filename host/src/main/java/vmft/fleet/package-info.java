/**
 * What the arbiter knows about hosts and machines, and every decision that follows from it: {@link
 * vmft.fleet.Change} for an operator's command, {@link vmft.fleet.NextStep} for a host without a
 * replica, {@link vmft.fleet.Duty} for a replica, {@link vmft.fleet.Health} for status and alarms.
 * Pure, so the simulator runs it.
 */
package vmft.fleet;
