/**
 * The registers in native memory, and each cache on the way from a guest's address to the host's.
 *
 * <p>The guest can see none of these caches. Pages from which something has been derived, page
 * tables and code, are never writable for generated code. Java performs each store to what has been
 * used of them, and drops what the store outdates. So an address always means what the page tables
 * in RAM say, and {@code invlpg} has nothing to do.
 */
package vmft.amd64.jit.memory;
