package vmft.service.guest;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import vmft.core.DurableFile;
import vmft.service.Names;
import vmft.service.image.Layer;

/**
 * What the runtime has besides its kernel and initramfs; see {@code guest-images/runtime/parts.sh}.
 */
record RuntimeFolder(Path path) {
  /** Raise the number when {@link KernelModule} gives other bytes. */
  private static final String STRIPPED = "stripped-1.tar";

  /** An entry of its guest.properties. */
  String property(String key) throws IOException {
    Properties properties = new Properties();
    properties.load(new StringReader(Files.readString(path.resolve("guest.properties"))));
    return properties.getProperty(key);
  }

  /** A layer, which exists if the build has asked for it. */
  Path translator() {
    return path.resolve("translator.tar");
  }

  /** The modules that reach the container disk, by their paths in the initramfs. */
  Map<String, byte[]> firstModules() throws IOException {
    Map<String, byte[]> modules = new TreeMap<>();
    try (Stream<Path> files = Files.list(path.resolve("first-modules"))) {
      for (Path file : files.toList()) {
        String name = file.getFileName().toString();
        modules.put(
            "usr/lib/vmft/first-modules/" + name,
            KernelModule.stripped(name, Files.readAllBytes(file)));
      }
    }
    return modules;
  }

  /** The programs, libraries and other modules, for the container disk. */
  Layer layer() throws IOException {
    Path file = path.resolve(STRIPPED);
    if (Files.notExists(file)) {
      DurableFile.replace(file, this::writeStripped, DurableFile.FROZEN);
    }
    return new Layer(
        "runtime:" + Names.digest(STRIPPED + Files.readString(path.resolve("SHA256SUMS"))), file);
  }

  private void writeStripped(OutputStream file) throws IOException {
    try (TarArchiveInputStream in =
        new TarArchiveInputStream(
            new BufferedInputStream(Files.newInputStream(path.resolve("runtime.tar"))))) {
      TarArchiveOutputStream out = new TarArchiveOutputStream(file);
      for (TarArchiveEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        byte[] content = in.readAllBytes();
        if (entry.getName().endsWith(".ko")) {
          content = KernelModule.stripped(entry.getName(), content);
          entry.setSize(content.length);
        }
        out.putArchiveEntry(entry);
        out.write(content);
        out.closeArchiveEntry();
      }
      out.finish();
    }
  }
}
