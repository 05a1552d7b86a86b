/**
 * One failover, from start to proof. Every demo and most tests of real processes are built on this:
 *
 * <ul>
 *   <li>A {@link vmft.demo.scenario.Workload} is a guest's clients and what must hold for them.
 *   <li>A {@link vmft.demo.scenario.Fault} strikes while they work; the {@link
 *       vmft.demo.scenario.Incident} records who survived and when.
 *   <li>{@link vmft.demo.scenario.Scenario} runs both on a {@link vmft.cluster.Pair} and returns a
 *       timeline and a {@link vmft.demo.scenario.Proof}: checks made from outside, from what
 *       clients saw and from the frames that the switch captured.
 *   <li>{@link vmft.demo.scenario.FailoverDemo} is the command around it: options and output.
 * </ul>
 *
 * <p>Scenarios run on the thread that calls them. Clients have their own threads and hand over
 * through {@link vmft.demo.scenario.AnswerTimes}.
 */
package vmft.demo.scenario;
