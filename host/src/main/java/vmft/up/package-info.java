/** Decides whether this host starts a machine, protects it or waits. */
package vmft.up;
