/**
 * A RISC-V machine for Java programs. Start with {@link vmft.api.VirtualMachine}.
 *
 * <p>This package is the whole public interface of vmft, and later releases stay compatible with
 * it. All other packages are internal. Programs implement only {@link vmft.api.Device}: the other
 * interfaces may get more methods, and the enums more constants.
 *
 * <p>No argument may be null, and no method returns null. Nothing here is thread-safe, but
 * different machines can run on different threads.
 */
package vmft.api;
