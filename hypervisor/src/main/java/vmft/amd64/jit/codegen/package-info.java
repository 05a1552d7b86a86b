/**
 * Generates the host's code. docs/internals/AMD64_ENGINE.md defines the terms, and shows a block
 * beside its translation.
 *
 * <p>Most methods here do nothing to the guest: they write code that will. Numbers of type {@code
 * int} have these meanings:
 *
 * <ul>
 *   <li>An <i>offset</i> counts the guest's bytes from the start of a code page.
 *   <li>A <i>position</i> counts the host's bytes from the start of all generated code.
 *   <li>A <i>site</i> is the position of a jump's 32-bit displacement, which can be bound or
 *       patched.
 *   <li>A <i>guest</i> is the number of one of the guest's general registers, 0 to 15. Constants
 *       such as {@code RAX} name the registers of guest and host alike.
 * </ul>
 *
 * <table>
 *   <caption>The host's registers while generated code runs</caption>
 *   <tr><td>rbp<td>the {@link vmft.amd64.jit.memory.Context}
 *   <tr><td>rsp<td>the stack of the guest's calls
 *   <tr><td>r15<td>the instructions that are left until the run has to stop
 *   <tr><td>rsi<td>an address, a delta that leads one into a window, or the target of a jump
 *   <tr><td>rax<td>a temporary
 *   <tr><td>all others<td>the homes of eleven of the guest's registers; five live in the context. With windows, the stack pointer in r10 points into a window
 *   <tr><td>ymm0 to ymm15<td>the guest's vector registers
 * </table>
 */
package vmft.amd64.jit.codegen;
