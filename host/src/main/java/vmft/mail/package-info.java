/**
 * Messages between operators and a guest with services. They travel as Ethernet frames that never
 * reach the network, so the log and the output rule treat them like all others.
 */
package vmft.mail;
