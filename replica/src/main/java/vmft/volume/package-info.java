/**
 * A volume's checksums, and what they make possible: repairs from other copies, and copies of only
 * the blocks that differ. docs/reference/VOLUMES.md has the rules and the limits.
 *
 * <p>{@link vmft.volume.CheckedImage} verifies and repairs, {@link vmft.volume.ChecksumTable} keeps
 * the checksums through power cuts, and {@link vmft.volume.ImageCopy} levels one image with
 * another. Files and other hosts are ports, and nothing here reads a clock or starts a thread. So
 * the simulator runs these classes unchanged.
 *
 * <p>The table is the file {@code checksums}, beside the raw image. Its numbers are big-endian, and
 * a hole describes blocks of zeros. The header stands at 0 and at 4096, and the later intact one
 * counts:
 *
 * <pre>
 *   "vmftsum1" (8) | revision (8) | key (8) | size of the volume (8) | root (8)
 *   | 1 if hot zones are unproven (4) | a bit for each zone (464) | CRC32C (4)
 * </pre>
 *
 * <p>From 8192 on, each 256 MiB of the volume have a page of 256 summaries, followed by their 256
 * pages. A page has the checksums of 1 MiB, and its summary is the page's own checksum. A zone has
 * as few MiB as make at most 3,712 zones. It stays hot until it has been unchanged for 10 to 20 s,
 * and commits within hot zones need no further sync. The root is a sum over the summaries outside
 * the hot zones. {@code BlockHash} defines a checksum.
 *
 * <p>A damaged page is rebuilt from the blocks, and a scrub restores headers and summaries from
 * memory. The file {@code progress} remembers the header's revision, which exposes a table from the
 * past, and any write by an older release.
 *
 * <p>A replica that cannot repair a block ends, as on a sick disk, unless its partner lacks the
 * block, too. That happens if the partner has just overwritten the block. A primary whose backup
 * cannot take over retries the request once.
 */
package vmft.volume;
