/**
 * Campaigns on three equal hosts in {@code tools/lab}. They type the commands of
 * docs/tutorials/PROTECT.md, and judge by what clients get.
 */
package vmft.demo.hosts;
