/** The service that every host runs: arbiter, networks, disks and alarms. */
package vmft.host;
