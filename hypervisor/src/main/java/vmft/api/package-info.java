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
 *
 * <p>A program that runs for long under paging gets a window in the host's address space, unless
 * {@code withoutWindows()} turns that off. Windows affect the whole process:
 *
 * <ul>
 *   <li>They use a handler of SIGSEGV. It comes before all others, and passes their faults on. It
 *       works with {@code libjsig}, and returns to the front if another library has replaced it
 *       between two calls. {@code -Xcheck:jni} reports it. The handler stays after {@code close},
 *       with one range of empty addresses.
 *   <li>All machines share one budget of mappings, which leaves the rest of the process 10,000 more
 *       than it has.
 *   <li>The thread that runs the guest keeps the changed base of the segment {@code gs}.
 * </ul>
 *
 * <p>{@code close} returns a machine's memory, addresses, mappings and descriptors. A buffer of 2
 * MiB, and the direct buffers with what the guest has written to its disk, wait for the garbage
 * collector.
 */
package vmft.api;
