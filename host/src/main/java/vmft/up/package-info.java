/** Carries out the decisions of {@link vmft.fleet} for one machine on this host. */
package vmft.up;
