/** What stores need from Linux beyond the JDK. */
package vmft.store.linux;
