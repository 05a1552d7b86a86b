/** The {@code vmft} commands that production processes lack: demos and {@code vmft dev}. */
package vmft.demo.commands;
