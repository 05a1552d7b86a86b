/**
 * A RISC-V machine for Java programs. Start with {@link vmft.api.VirtualMachine}.
 *
 * <p>This package is the whole public interface of vmft, and later releases stay compatible with
 * it. All other packages are internal. Programs implement only {@link vmft.api.Device}: the other
 * interfaces may get more methods, and the enums more constants.
 *
 * <p>No argument may be null, and no method returns null. A machine takes one call at a time:
 * during that call, others from a device or another thread throw {@link IllegalStateException}. To
 * stop a run, interrupt its thread. Different machines can run on different threads. Builders and
 * loaders are not thread-safe.
 */
package vmft.api;
