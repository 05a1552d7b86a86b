/** From names and files to the parts of a machine: guests and CPU engines. */
package vmft.setup;
