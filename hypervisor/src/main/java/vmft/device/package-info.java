/**
 * The machine's devices. All implement {@link vmft.device.Device} and follow its rules: pure state
 * behind registers, no clock, thread, file or socket. Time comes from the engine, which records
 * every reading. Everything else from outside arrives as a recorded event.
 *
 * <p>To add a device:
 *
 * <ul>
 *   <li>Extend {@code VirtioDevice}; {@code VirtioRng} is the shortest example, and {@code
 *       serveEach} goes through requests one by one. For other devices, implement {@link
 *       vmft.device.Device} ({@code vmft.api.Device} is for users of the library). Accesses to
 *       registers change only registers. Guest memory and outputs are touched in {@code serve} or
 *       {@code service}, while the hart is stopped, so that both replicas do it at the same count.
 *   <li>Plug it in. A virtio device needs a {@code Kind} and a slot in {@code VirtioSlots}, a name
 *       in {@code VirtioDevice.NAMES} at the index of its device ID, and {@code plug} in {@code
 *       Devices}. If it has an option of its own, that option adds the slot. Other devices need an
 *       address and an interrupt at the end of their board's {@code MemoryMap}, a place in that
 *       {@code Board}, and an entry in its {@code description}.
 *   <li>If it takes input from outside, add a {@code LogEntry}. If it sends output, use {@code
 *       Device.OutputSink}.
 *   <li>Test its registers, and saving and restoring it ({@code RoundTrip}). Make the guest {@code
 *       torture} use it, so that the determinism test covers it. Add a virtio device to {@code
 *       HostileDriverTest} and {@code UnusualDriverTest}, too.
 *   <li>Add it to docs/internals/MACHINE.md, and follow "Change what a guest can notice" in
 *       CONTRIBUTING.md.
 * </ul>
 */
package vmft.device;
