/**
 * Generates the host's code.
 *
 * <table>
 *   <caption>The host's registers while it runs</caption>
 *   <tr><td>rbp<td>the {@link vmft.amd64.jit.memory.Context}
 *   <tr><td>rsp<td>the stack of the guest's calls
 *   <tr><td>r15<td>instructions until the run has to stop
 *   <tr><td>rsi<td>an address, a delta that leads one into a window, or the target of a jump
 *   <tr><td>rax<td>a temporary
 *   <tr><td>all others<td>eleven of the guest's registers; five live in the context. With windows, the stack pointer in r10 points into one
 *   <tr><td>ymm0 to ymm15<td>the guest's
 * </table>
 */
package vmft.amd64.jit.codegen;
