/**
 * Messages between operators and a guest with services. They travel as Ethernet frames that never
 * reach the network, so the log and the output rule treat them like all others.
 *
 * <p>The frames have the type 0x88b5, and go to and from the address 02:76:6d:66:74:00. The replica
 * drops frames from the network that have this sender. Numbers are little-endian:
 *
 * <pre>
 *   frame:    id (8) | length of the part (2) | 1 if a further part follows (1) | part
 *   request:  kind (1) | id of a command (8) | offset (8) | up to 16 KiB of data
 *   answer:   result (1) | id of a command (8) | offset (8) | data
 * </pre>
 *
 * <p>An answer has the id of its request. The results are 0 done, 1 unknown command, and 2 busy. A
 * repeated request has no further effect, so a client repeats it at the new replica after a
 * takeover. The kinds:
 *
 * <ul>
 *   <li>1, start: rows and columns of a terminal (2 each; 0 for pipes), then the arguments of
 *       {@code guest-images/runtime/request}, each ending with 0. After release 1.2, the answer has
 *       the bytes of input that may be under way (4).
 *   <li>2, write: input from the offset on; none for its end. The answer has the offset after the
 *       accepted input. The replica cuts a larger write into requests; only the last one is
 *       answered, and the others have the id 2.
 *   <li>3, read. The answer comes within a second, with records from the offset on: 1 for stdout, 2
 *       for stderr or 3 for the exit code, a length (2), and the bytes.
 *   <li>4, close.
 *   <li>5, await the services. The replica itself answers within 2 s, with one byte: 1 once all
 *       services have run unchanged for as many milliseconds as the offset says, or else 0.
 * </ul>
 *
 * <p>Id 0 is the guest's report, at each change and once a second: the volume's size and free bytes
 * (8 each), then a line {@code NAME STATE [DETAIL]} for each service. Releases up to 1.2 skip its
 * further lines: {@code #restarts NAME COUNT}, {@code #image NAME IMAGE}, {@code #version N},
 * {@code #update runs [NAME]}, {@code #update failed TEXT} and {@code #warning TEXT}.
 */
package vmft.mail;
