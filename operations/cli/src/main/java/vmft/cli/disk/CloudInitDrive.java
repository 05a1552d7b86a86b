package vmft.cli.disk;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import vmft.core.TextFile;
import vmft.core.VmftException;
import vmft.json.Json;

/**
 * The drive from which cloud-init's source NoCloud sets a fresh system up: an image in ISO 9660
 * (ECMA-119) with the label {@code cidata} and two files.
 */
public final class CloudInitDrive {
  /** Its name among a machine's disks. */
  static final String NAME = "cloudinit";

  private static final int BLOCK = 2048;
  private static final int DESCRIPTORS = 16;
  private static final int FOLDER = 18;

  /** blkid reads so much of any disk. */
  private static final int MIN_BLOCKS = 512;

  private static final String PUBLIC_KEY = "(ssh-|ecdsa-|sk-)[\\w@.-]+ +AAAA[\\w+/=]+( .*)?";

  private CloudInitDrive() {}

  /**
   * @param keyFiles each with public keys for the system's default user
   * @throws VmftException with one line if cloud-init would ignore a file
   */
  public static byte[] of(String hostName, Optional<Path> userData, List<Path> keyFiles) {
    String user = userData.map(TextFile::read).orElse("#cloud-config\n{}").stripLeading();
    if (!user.matches("(?is)(#(cloud-|!|include|# *template)|Content-Type:|MIME-Version:).*")) {
      throw VmftException.badInput(
          "--cloud-init: cloud-init would ignore %s; begin it with the line #cloud-config",
          userData.orElseThrow());
    }
    List<String> keys = new ArrayList<>();
    for (Path file : keyFiles) {
      List<String> lines =
          TextFile.read(file)
              .lines()
              .map(String::strip)
              .filter(it -> !it.matches("(#.*)?"))
              .toList();
      if (lines.isEmpty() || !lines.stream().allMatch(it -> it.matches(PUBLIC_KEY))) {
        throw VmftException.badInput(
            "--ssh-key: expected public keys in %s, as in ~/.ssh/id_ed25519.pub", file);
      }
      keys.addAll(lines);
    }
    String meta = // JSON is YAML
        Json.line(
            Map.of(
                "instance-id",
                "vmft-" + UUID.randomUUID(),
                "local-hostname",
                hostName.replace('_', '-'),
                "public-keys",
                keys));
    return image(meta.getBytes(UTF_8), user.getBytes(UTF_8));
  }

  /** Linux shows these names in lower case and without their versions. */
  private static byte[] image(byte[] meta, byte[] user) {
    int metaBlock = FOLDER + 1;
    int userBlock = metaBlock + Math.ceilDiv(meta.length, BLOCK);
    int blocks = Math.max(MIN_BLOCKS, userBlock + Math.ceilDiv(user.length, BLOCK));
    ByteBuffer image = ByteBuffer.allocate(blocks * BLOCK);
    ByteBuffer volume = image.slice(DESCRIPTORS * BLOCK, BLOCK);
    volume.put("\1CD001\1\0%32s%-32s".formatted("", "cidata").getBytes(US_ASCII));
    putBothWays(volume.position(80), blocks);
    volume.putInt(120, 0x0100_0001).putInt(124, 0x0100_0001); // it is the first of one volume
    volume.putInt(128, 0x0008_0800).put(881, (byte) 1); // the size of a block, and the version
    putEntry(volume.position(156), "\0", FOLDER, BLOCK);
    image.put((DESCRIPTORS + 1) * BLOCK, new byte[] {-1, 'C', 'D', '0', '0', '1', 1});
    putEntry(image.position(FOLDER * BLOCK), "\0", FOLDER, BLOCK);
    putEntry(image, "\1", FOLDER, BLOCK);
    putEntry(image, "META-DATA.;1", metaBlock, meta.length);
    putEntry(image, "USER-DATA.;1", userBlock, user.length);
    return image.put(metaBlock * BLOCK, meta).put(userBlock * BLOCK, user).array();
  }

  private static void putEntry(ByteBuffer out, String name, int block, int bytes) {
    int end = out.position() + (34 + name.length() & -2);
    out.put((byte) (end - out.position())).put((byte) 0);
    putBothWays(out, block);
    putBothWays(out, bytes);
    out.put(new byte[] {70, 1, 1, 0, 0, 0, 0}); // its date
    out.put((byte) (block == FOLDER ? 2 : 0)).putShort((short) 0).putInt(0x0100_0001);
    out.put((byte) name.length()).put(name.getBytes(US_ASCII)).position(end);
  }

  private static void putBothWays(ByteBuffer out, int value) {
    out.putInt(Integer.reverseBytes(value)).putInt(value);
  }
}
