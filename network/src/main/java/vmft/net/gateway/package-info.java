/**
 * Connects a guest to its host's network without root, through ordinary sockets.
 *
 * <pre>
 * client ── socket ── Relay ── socket in the Namespace ── frames ── switch ── guest
 * </pre>
 *
 * <p>The guest's TCP talks to that of the host's kernel, in a private {@link
 * vmft.net.gateway.Namespace}. So Linux repairs the frames that a takeover loses, and waits for a
 * guest that pauses. This package only copies bytes between sockets, and translates datagrams.
 *
 * <p>{@link vmft.net.gateway.GatewayUplink} is the way in. All other classes are confined to its
 * thread, unless they say otherwise.
 */
package vmft.net.gateway;
