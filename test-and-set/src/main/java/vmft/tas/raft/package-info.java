/**
 * Test-and-set on a group of 2F+1 replicas that tolerates F failures, with Apache Ratis as the Raft
 * implementation.
 *
 * <pre>
 * RaftTestAndSet ═ frames ═ ArbiterServer ── Raft log ── TermStateMachine ── TermTable
 *    (client)                 (replica)     (majority)   (Ratis adapter)     (who won)
 * </pre>
 *
 * Every replica applies the same commands in log order, and answers only after a majority has
 * written the command to disk. A read or a repeated claim needs only a {@link
 * vmft.tas.raft.RollCall}.
 */
package vmft.tas.raft;
