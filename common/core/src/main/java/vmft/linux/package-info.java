/** Native memory, and calls of the C library and of generated code, on 64-bit Linux. */
package vmft.linux;
