package vmft.setup;

import java.nio.file.Files;
import java.nio.file.Path;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.log.MachineIdentity;
import vmft.machine.Architecture;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.jit.JitEngine;
import vmft.riscv64.unicorn.UnicornEngine;
import vmft.trace.TraceHeader;

/** The guests included in vmft, on small machines. */
public final class TestGuests {
  public static final MachineConfig CONFIG = MachineConfig.DEFAULT.withMemoryMiB(8);

  /** The engine that users get by default. */
  public static final RiscvEngine.Factory ENGINE =
      JitEngine.isSupported() ? JitEngine::create : UnicornEngine::create;

  private TestGuests() {}

  /** Finds the image the build has made: an ELF file, or a Linux kernel in its folder. */
  public static Path path(String guest) {
    String build = System.getenv().getOrDefault("VMFT_GUESTS", "../guest-images/build");
    Path folder = Path.of(build).toAbsolutePath().normalize();
    Path kernel = folder.resolve(guest).resolve("Image");
    Path path = Files.exists(kernel) ? kernel : folder.resolve(guest + ".elf");
    if (!Files.exists(path)) {
      throw new AssertionError(path + ": expected a guest image, found none; build guest-images");
    }
    return path;
  }

  public static GuestImage image(Path path) {
    try {
      return Guests.load(GuestFiles.of(path), config(path));
    } catch (VmftException e) {
      throw new AssertionError(e);
    }
  }

  public static Machine machine(Path path) {
    return machine(path, ENGINE);
  }

  public static Machine machine(Path path, RiscvEngine.Factory engine) {
    int harts = path.getFileName().toString().startsWith("harts") ? 4 : 1;
    return config(path).architecture() == Architecture.AMD64
        ? Engine.JIT.machine(config(path), image(path), null)
        : new Machine(CONFIG.withHarts(harts), image(path), engine);
  }

  private static MachineConfig config(Path image) {
    return CONFIG.withCpu(
        image.toString().endsWith("-amd64.elf") ? MachineConfig.Cpu.X86_64_V3 : CONFIG.cpu());
  }

  public static TraceHeader header(Path image, Machine machine) {
    MachineIdentity identity =
        new MachineIdentity(
            new Term("test", 1),
            image(image).sha256(),
            config(image).canonicalText(),
            machine.engineIdentity(),
            1_700_000_000_000_000_000L);
    return new TraceHeader(
        "test",
        identity,
        TraceHeader.Role.UNPROTECTED,
        System.currentTimeMillis(),
        image.toString());
  }
}
