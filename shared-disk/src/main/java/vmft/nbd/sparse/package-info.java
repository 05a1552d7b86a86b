/** Files with holes: the Linux calls that Java lacks. */
package vmft.nbd.sparse;
