/** Checks generated code, in tests and fuzzers. It shares no code with the generator. */
package vmft.amd64.jit.verifier;
