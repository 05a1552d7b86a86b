/**
 * A volume's checksums, and what they make possible: repairs from other copies, and copies of only
 * the blocks that differ. docs/VOLUMES.md has the rules and the format.
 *
 * <p>{@link vmft.volume.CheckedImage} verifies and repairs, {@link vmft.volume.ChecksumTable} keeps
 * the checksums through power cuts, and {@link vmft.volume.ImageCopy} levels one image with
 * another. Files and other hosts are ports, and nothing here reads a clock or starts a thread. So
 * the simulator runs these classes unchanged.
 */
package vmft.volume;
