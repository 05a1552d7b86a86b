/**
 * A replica: protocol, run loop and machine put together. A {@link vmft.replica.LiveReplica} runs
 * the guest, a {@link vmft.replica.FollowerReplica} replays it. Both are pure, so the simulator
 * drives them in virtual time; {@code .runtime} gives them a thread, sockets and a clock.
 */
package vmft.replica;
