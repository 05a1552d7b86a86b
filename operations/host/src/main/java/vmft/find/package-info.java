/** Finds the machine that a name means. Start with {@link vmft.find.Machines}. */
package vmft.find;
