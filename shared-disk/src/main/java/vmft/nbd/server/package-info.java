/**
 * The server without its sockets: handshake, execution of requests, and the fencing that lets one
 * holder at a time write. {@link vmft.nbd.server.ServerHandshake} is pure. {@link
 * vmft.nbd.server.Export} and {@link vmft.nbd.server.Session} are thread-safe and block as long as
 * the storage does.
 */
package vmft.nbd.server;
