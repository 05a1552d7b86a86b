/**
 * The engine of amd64 machines: the host executes, and the engine counts and confines.
 *
 * <p>{@link vmft.amd64.jit.codegen.Translator} translates a block when the guest first runs it. It
 * never copies the guest's bytes: it encodes listed instructions anew, with other registers and a
 * checked address. {@link vmft.amd64.jit.isa.Interpreter} executes the rest, one instruction at a
 * time. {@link vmft.amd64.jit.Executor} switches between the two.
 *
 * <p>docs/internals/AMD64_ENGINE.md explains the design. Each of the packages {@code verifier},
 * {@code codegen}, {@code isa} and {@code memory} uses only those after it.
 */
package vmft.amd64.jit;
