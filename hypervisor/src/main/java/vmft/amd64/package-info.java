/**
 * The amd64 architecture: a board like QEMU's {@code microvm} with hardware-reduced ACPI, and the
 * registers of its harts. It has no real mode and no BIOS, and its harts never stop in 32-bit mode.
 * A PCI bus is optional.
 */
package vmft.amd64;
