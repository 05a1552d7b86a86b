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
 * <p>{@link vmft.net.gateway.GatewayUplink} is the way in. All other classes are for the thread
 * that has the turn of their {@code Gateway}, unless they say otherwise.
 *
 * <p>Timeouts and limits that clients can notice:
 *
 * <ul>
 *   <li>The gateway waits for a paused guest for up to a day, and repeats its last segments as soon
 *       as there is a new primary. A new connection waits for 127 s, as long as Linux tries to
 *       connect.
 *   <li>A host that has not heard the guest yet resets new connections at once, from 3 s after it
 *       has opened the port. Connections to a stopped machine are reset after 2 s.
 *   <li>If every host publishes the ports, a host that has not heard the guest for 20 s closes its
 *       TCP ports, and resets the connections that still wait for their handshake.
 *   <li>A replica notices a silent gateway about 2 s after it has sent a frame there, and after up
 *       to 8 s if it sends none.
 *   <li>The guest's own UDP sockets get answers from their last 1,024 peers.
 *   <li>The name server asks the host's servers in turn, for 1 s each. Names without a dot are
 *       tried in the host's search domains.
 * </ul>
 */
package vmft.net.gateway;
