package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static vmft.testing.Fuzzing.accepts;
import static vmft.testing.Fuzzing.check;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.channel.HostAndPort;
import vmft.cli.qemu.QemuTranslation;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.ImageDisk;
import vmft.device.disk.RemoteDisk;
import vmft.image.BadImageException;
import vmft.image.ElfFile;
import vmft.image.GuestFiles;
import vmft.json.Json;
import vmft.log.MachineIdentity;
import vmft.machine.Architecture;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.machine.VirtioSlots;
import vmft.net.PortRange;
import vmft.net.Publication;
import vmft.packet.MacAddress;
import vmft.playback.Moment;
import vmft.run.MachineOffer;
import vmft.run.RemoteDiskArgument;
import vmft.service.Sysctls;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;
import vmft.setup.MemorySize;
import vmft.setup.TestGuests;
import vmft.tas.raft.ArbiterGroup;
import vmft.testing.FuzzTarget;
import vmft.testing.Fuzzing;
import vmft.testing.Seed;
import vmft.testing.Steps;
import vmft.tls.Hosts;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;
import vmft.watch.WatchPages;
import vmft.watch.netty.WebServer;

/**
 * What describes guests and hosts: programs, folders, options, QEMU's command lines, lists of
 * hosts, offers of other hosts, and HTTP requests. No fuzzed name is ever looked up, connected to
 * or opened.
 */
@Tag("slow")
final class GuestsFuzzTest implements FuzzTarget {
  private static final MachineConfig CONFIG = MachineConfig.DEFAULT.withMemoryMiB(8).withHarts(2);

  private record Syntax(Function<String, Object> parser, String example) {}

  private static final List<Syntax> OPTIONS =
      List.of(
          new Syntax(MachineConfig::parse, CONFIG.canonicalText()),
          new Syntax(MachineConfig::continued, CONFIG.canonicalText()),
          new Syntax(
              DiskConfig::parse,
              new RemoteDisk(RemoteDisk.Use.SHARED, 512, true, "d").canonicalText()),
          new Syntax(
              DiskConfig::parse,
              new ImageDisk(ImageDisk.Mode.COPY_ON_WRITE, 512, 1, "ab".repeat(32)).canonicalText()),
          new Syntax(VirtioSlots::parse, "legacy,disk,none,net"),
          new Syntax(
              RemoteDiskArgument::parse, "nbd://a:1/x,mode=separate,from=nbds://[::1]/y%20z"),
          new Syntax(MemorySize::parseMiB, "1G"),
          new Syntax(MacAddress::parse, "52:54:00:12:34:56"),
          new Syntax(PortRange::expand, "127.0.0.1:2222-2224:22-24/udp"),
          new Syntax(Sysctls::parse, "vm.swappiness=10"),
          new Syntax(Publication::parse, "127.0.0.1:2222:22/udp"),
          new Syntax(HostAndPort::parse, "[::1]:7000"),
          new Syntax(ArbiterGroup::parse, "t1=a:1,t2=b:2,t3=c:3"),
          new Syntax(Moment::parse, "1.5s"),
          new Syntax(GuestFiles::parse, "kernel.elf"));

  private final Path folder = Fuzzing.folder();
  private final WebServer web =
      WebServer.listen(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
          TlsSettings.LOCAL_ONLY,
          path -> WatchPages.at(path, List.of(), Optional.empty(), Optional.empty()));

  GuestsFuzzTest() throws IOException {}

  @Test
  void survivesDamagedSequences() throws Exception {
    Fuzzing.briefly(this, 500);
  }

  @Override
  public List<String> aims() {
    return List.of(
        "vmft.image.ElfFile",
        "vmft.riscv64.boot.LinuxKernel",
        "vmft.riscv64.boot.FlatBinary",
        "vmft.riscv64.boot.GuestAssembly",
        "vmft.setup.GuestFolder",
        "vmft.setup.MemorySize",
        "vmft.cli.qemu.",
        "vmft.machine.MachineConfig",
        "vmft.machine.VirtioSlots",
        "vmft.run.RemoteDiskArgument",
        "vmft.nbd.NbdUri",
        "vmft.net.Publication",
        "vmft.tls.Hosts",
        "vmft.run.MachineOffer",
        "vmft.watch.netty.");
  }

  @Override
  public List<byte[]> seeds() throws IOException {
    List<Seed> seeds = new ArrayList<>();
    ByteBuffer linux = ByteBuffer.allocate(128).order(ByteOrder.LITTLE_ENDIAN);
    linux.putLong(8, 2 << 20).putLong(16, 4096).putInt(56, 0x0543_5352);
    ByteBuffer tree = ByteBuffer.allocate(64).putInt(0xd00d_feed).putInt(64).putInt(20, 17);
    seeds.add(new Seed().pick(0, 0).bytes(Files.readAllBytes(TestGuests.path("hello"))));
    seeds.add(new Seed().pick(0, 3).bytes(linux.array()).text("initrd").bytes(tree.array()));
    linux.putShort(0, (short) 0x5a4d).putInt(0x3c, 64).putInt(64, 0x4550).putShort(70, (short) 1);
    seeds.add(new Seed().pick(0, 0).bytes(linux.array()));
    seeds.add(
        new Seed().pick(1).text("kernel=Image\ninitrd=i\nappend=quiet\nmemory-mib=64\ndisk=d\n"));
    for (int i = 0; i < OPTIONS.size(); i++) {
      seeds.add(new Seed().pick(2, i).text(OPTIONS.get(i).example()));
    }
    seeds.add(
        new Seed()
            .pick(3)
            .text(
                "-machine virt -cpu rv64 -bios none -kernel k -m 128M -smp 3 -nographic -snapshot -S -gdb tcp::1234"
                    + " -global virtio-mmio.force-legacy=false -drive file=f,if=none,format=raw,id=x0"
                    + " -device virtio-blk-device,drive=x0,bus=virtio-mmio-bus.0 -serial mon:stdio"
                    + " -netdev user,id=n,hostfwd=udp::2000-:2000 -device virtio-net-device,netdev=n"));
    Hosts.create("a", List.of(new Hosts.Host("a", "127.0.0.1:1"), new Hosts.Host("b", "[::1]:2")))
        .write(folder);
    seeds.add(new Seed().pick(4).bytes(Files.readAllBytes(folder.resolve("hosts"))));
    MachineIdentity identity =
        new MachineIdentity(new Term("m", 1), "ab".repeat(32), CONFIG.canonicalText(), "jit 6", 0);
    MachineOffer.Services services = new MachineOffer.Services("nbd://a/disk", "a:7100", null);
    seeds.add(
        new Seed().pick(5).text(Json.line(new MachineOffer(identity, "k", services, "t1=a:1"))));
    seeds.add(new Seed().pick(6).text("GET /metrics?x HTTP/1.1\r\nHost: localhost:80"));
    return seeds.stream().map(Seed::build).toList();
  }

  @Override
  public void run(Steps steps) throws Exception {
    switch (steps.pick(7)) {
      case 0 -> accepts(VmftException.class, () -> load(steps));
      case 1 -> {
        Files.write(folder.resolve("guest.properties"), steps.bytes());
        accepts(VmftException.class, () -> GuestFolder.read(folder));
      }
      case 2 ->
          accepts(IllegalArgumentException.class, () -> parse(steps.pick(OPTIONS), steps.text()));
      case 3 ->
          accepts(
              VmftException.class,
              () ->
                  new QemuTranslation(Architecture.RISCV64, note -> {})
                      .of(List.of(steps.text().split(" ", -1))));
      case 4 -> {
        Files.write(folder.resolve("hosts"), steps.bytes());
        accepts(TlsException.class, () -> Hosts.read(folder).ifPresent(ArbiterGroup::of));
      }
      case 5 ->
          accepts(
              IllegalArgumentException.class,
              () -> MachineOffer.parse(steps.text()).separateDisk());
      default -> request(steps.bytes());
    }
  }

  private static void parse(Syntax syntax, String text) {
    check(syntax.parser().apply(text).toString() != null, "value has no text");
  }

  private void load(Steps steps) throws Exception {
    int parts = steps.pick(32);
    byte[] kernel = steps.bytes();
    if (ElfFile.isElf(ByteBuffer.wrap(kernel))) {
      accepts(BadImageException.class, () -> ElfFile.functions("kernel", kernel));
      accepts(BadImageException.class, () -> ElfFile.find("tohost", "kernel", kernel));
    }
    Path initrd = (parts & 1) == 0 ? null : Files.write(folder.resolve("initrd"), steps.bytes());
    Path tree = (parts & 2) == 0 ? null : Files.write(folder.resolve("tree"), steps.bytes());
    String builtIn = (parts & 8) == 0 ? null : GuestFiles.DEFAULT_BIOS;
    String bios =
        (parts & 4) == 0 ? builtIn : "" + Files.write(folder.resolve("bios"), steps.bytes());
    String entry = (parts & 16) == 0 ? null : GuestFiles.LOWEST_ENTRY;
    GuestFiles files =
        new GuestFiles(
            Files.write(folder.resolve("kernel"), kernel),
            initrd,
            bios,
            tree,
            null,
            null,
            entry,
            null);
    new Machine(CONFIG, Guests.load(files, CONFIG), TestGuests.ENGINE).close();
  }

  private void request(byte[] head) throws IOException {
    if (new String(head, UTF_8).matches("[\\r\\n]*")) {
      return; // empty lines may precede a request (RFC 9112, 2.2)
    }
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), web.port())) {
      socket.setSoLinger(true, 0); // or a campaign would run out of ports
      byte[] request = Arrays.copyOf(head, Math.min(head.length, 8000) + 4);
      ByteBuffer.wrap(request).putInt(request.length - 4, 0x0d0a_0d0a);
      socket.getOutputStream().write(request);
      String answer = new String(socket.getInputStream().readNBytes(9), UTF_8);
      check(answer.equals("HTTP/1.1 "), "answer starts with '%s'", answer);
    }
  }

  @Override
  public void close() throws IOException {
    web.close();
    Fuzzing.delete(folder);
  }
}
