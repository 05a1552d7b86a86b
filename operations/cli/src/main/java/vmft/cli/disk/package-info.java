/**
 * The disk of an existing virtual machine: its file's format, its copy, and what the loader finds
 * on it.
 */
package vmft.cli.disk;
