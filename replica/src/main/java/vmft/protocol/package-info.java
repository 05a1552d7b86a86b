/**
 * The FT protocol as a pure core. {@link vmft.protocol.LiveProtocol} is the half of a live replica,
 * {@link vmft.protocol.FollowerProtocol} that of a backup.
 *
 * <p>Messages, heartbeats, verdicts and the time come in as arguments; {@link vmft.protocol.Action
 * actions} go out as values. There is no clock, thread or socket, so the simulator runs this very
 * code in virtual time. {@code docs/internals/PROTOCOL.md} explains the protocol.
 */
package vmft.protocol;
