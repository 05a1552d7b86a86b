/**
 * What the engine uses of its host: x86-64 instructions, native memory and calls, and the limits of
 * Linux.
 */
package vmft.engine.jit.platform;
