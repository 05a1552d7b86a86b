/** {@code vmft demo}, and the commands that check its results. */
package vmft.demo.commands;
