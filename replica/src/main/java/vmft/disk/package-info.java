/** Connects a replica to a disk outside its machine: over NBD, or in a file on the same host. */
package vmft.disk;
