/** What demos and tests add to a cluster: links that can fail, terminals, and waiting. */
package vmft.demo.harness;
