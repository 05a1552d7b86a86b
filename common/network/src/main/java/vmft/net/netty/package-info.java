/**
 * The switch and its clients, over TCP. Frames use the framing of QEMU's {@code -netdev stream}, so
 * QEMU (7.2 or later) can connect too:
 *
 * <pre>
 * -netdev stream,id=n0,server=off,addr.type=inet,addr.host=127.0.0.1,addr.port=PORT
 * -device virtio-net-device,netdev=n0,mac=52:54:00:12:34:56
 * </pre>
 *
 * <p>The switch and each client have a thread of their own. The switch's callbacks run on the
 * thread that has brought the frame, and a client's on its own. Callbacks must not block.
 */
package vmft.net.netty;
