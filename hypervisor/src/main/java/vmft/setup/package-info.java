/** Turns names and files into the parts of a machine: guests and CPU engines. */
package vmft.setup;
