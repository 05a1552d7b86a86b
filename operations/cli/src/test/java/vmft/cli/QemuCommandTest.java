package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.cli.qemu.AddedOptions;
import vmft.cli.qemu.QemuTranslation;
import vmft.core.VmftException;
import vmft.machine.Architecture;

class QemuCommandTest {
  private final List<String> notes = new ArrayList<>();

  private List<String> translate(String options) {
    return new QemuTranslation(Architecture.RISCV64, notes::add).of(List.of(options.split(" ")));
  }

  @Test
  void commandLineOfXv6Works() {
    assertThat(
            translate(
                "-machine virt -bios none -kernel kernel/kernel -m 128M -smp 3 -nographic"
                    + " -global virtio-mmio.force-legacy=false"
                    + " -drive file=fs.img,if=none,format=raw,id=x0"
                    + " -device virtio-blk-device,drive=x0,bus=virtio-mmio-bus.0"))
        .containsExactly(
            "run",
            "--interactive",
            "--smp=3",
            "--disk=fs.img,mode=rw",
            "--kernel=kernel/kernel",
            "--entry=lowest",
            "--memory=128M",
            "--bios=none",
            "--virtio=disk");
    assertThat(notes).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "4, 4",
    "cpus=2, 2",
    "'cpus=4,cores=2,threads=2,maxcpus=4', 4",
    "'1,maxcpus=4', 1",
    "16, 8",
    "'sockets=2,cores=3', 6"
  })
  void processorsBecomeHarts(String processors, String harts) {
    assertThat(translate("-smp " + processors)).contains("--smp=" + harts);
  }

  @Test
  void devicesWithoutBusFillSlotsFromTheLast() {
    assertThat(
            translate(
                "-M virt -kernel Image -device virtio-blk-device,drive=hd0"
                    + " -device virtio-net-device,netdev=net,mac=52:54:00:00:00:01"
                    + " -device virtio-rng-device,bus=virtio-mmio-bus.6"
                    + " -netdev user,id=net,hostfwd=tcp::8080-:80,hostfwd=udp:127.0.0.1:53-:53"
                    + " -drive if=none,file=root.img,id=hd0,snapshot=on"))
        .contains(
            "--bios=default",
            "--disk=root.img,mode=cow",
            "--mac=52:54:00:00:00:01",
            "--publish=0.0.0.0:8080:80",
            "--publish=127.0.0.1:53:53/udp",
            "--virtio=legacy,none,none,none,none,none,net,rng,disk");
  }

  @Test
  void disksComeInTheOrderOfTheirSlots() {
    assertThat(
            translate(
                "-drive file=a,if=none,id=a -drive file=b,if=none,id=b,readonly=on -device virtio-blk-device,drive=a,bus=virtio-mmio-bus.2 -device virtio-blk-device,drive=b,bus=virtio-mmio-bus.0"))
        .containsSubsequence(
            "--disk=b,mode=ro", "--add-disk=a,mode=rw", "--virtio=legacy,disk,none,disk");
    assertThatThrownBy(() ->
            translate(
                IntStream.range(0, 9)
                    .mapToObj(i -> "-drive file=" + i)
                    .collect(Collectors.joining(" "))))
        .hasMessageContaining("only 8 virtio slots");
  }

  @Test
  void argumentsOfTheKernelMayContainAnything() {
    QemuTranslation translation = new QemuTranslation(Architecture.RISCV64, notes::add);
    assertThat(translation.of(List.of("-kernel", "Image", "-append", "-x a=b,c=d")))
        .contains("--append=-x a=b,c=d");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-M sifive_u",
        "-cpu rv32",
        "-frobnicate",
        "-net nic",
        "-rtc base=localtime",
        "-icount shift=1,rr=record",
        "-chardev socket,id=s,port=1",
        "-semihosting-config target=gdb",
        "-device virtio-blk-pci,drive=x",
        "-device virtio-blk-device,drive=missing",
        "-netdev tap,id=n",
        "-machine virt,aia=aplic-imsic",
        "-cpu rv64,v=true",
        "-cpu rv64,c=false",
        "-cpu rv64,sv48=off",
        "-cpu rv64,zkr=off,zba=on",
        "-m 1G,slots=2",
        "-global virtio-blk-device.serial=x",
        "-drive file=a,format=raw,werror=stop",
        "-netdev user,id=n,net=192.168.76.0/24 -device virtio-net-device,netdev=n",
        "-netdev user,id=n,guestfwd=tcp:10.0.2.100:1-cmd:x -device virtio-net-device,netdev=n",
        "-netdev user,id=n,hostfwd=tcp::1-10.0.2.9:1 -device virtio-net-device,netdev=n",
        "-netdev user,id=n,restrict,hostfwd=tcp::1-:1 -device virtio-net-device,netdev=n",
        "-drive file=a,if=none,id=d -device virtio-blk-device,drive=d,serial=x"
      })
  void otherMachinesAreRefusedInOneLine(String options) {
    assertThatThrownBy(() -> translate(options))
        .isInstanceOf(VmftException.class)
        .hasMessageStartingWith("QEMU's option '-")
        .hasMessageEndingWith("' is not supported; see ./vmft qemu --help");
  }

  @Test
  void commandLineOfMicroPythonWorks() {
    assertThat(
            translate(
                "-bios none -semihosting -machine virt -nographic -monitor null"
                    + " -serial mon:stdio -kernel firmware.elf"))
        .contains("--bios=none", "--kernel=firmware.elf", "--semihosting", "--append=firmware.elf");
  }

  @Test
  void commandLineOfZephyrWorks() {
    assertThat(
            translate(
                "-nographic -net none -pidfile qemu.pid -chardev stdio,id=con,mux=on -serial chardev:con -mon chardev=con,mode=readline -icount shift=6,align=off,sleep=off -rtc clock=vm"))
        .contains("--pid-file=qemu.pid")
        .noneMatch(option -> option.startsWith("--console"));
    assertThat(notes).singleElement().asString().startsWith("-icount");
  }

  @Test
  void semihostingWritesToTheOneConsole() {
    String files = "-chardev file,id=log,path=out -chardev stdio,id=con ";

    assertThat(
            translate(files + "-serial none -semihosting-config enable=on,chardev=con,arg=a,arg=b"))
        .contains("--semihosting", "--append=a b")
        .noneMatch(option -> option.startsWith("--console"));
    assertThat(translate(files + "-serial chardev:log -semihosting")).contains("--console=out");
    assertThat(translate("-semihosting-config enable=off")).doesNotContain("--semihosting");
    assertThatThrownBy(() -> translate(files + "-semihosting-config chardev=log"))
        .hasMessageContaining("one console");
    assertThatThrownBy(() -> translate("-serial chardev:log"))
        .hasMessageContaining("-chardev with that id");
  }

  @Test
  void variableAddsOptionsOrExplores() {
    List<String> run = translate("-kernel k -drive file=fs.img,if=virtio");

    assertThat(AddedOptions.apply(run, "")).isEqualTo(run);
    assertThat(AddedOptions.apply(run, " --trace=\"my run\" "))
        .startsWith("run")
        .endsWith("--trace=my run");
    assertThat(AddedOptions.apply(run, "explore --after '$ '"))
        .startsWith("explore", "--after", "$ ", "--disk=fs.img,mode=cow")
        .doesNotContain("--interactive");
    assertThatThrownBy(() -> AddedOptions.apply(run, "--after '$")).hasMessageContaining("quote");
    assertThat(AddedOptions.apply(run, "--trace=~/a '~/b'"))
        .anyMatch(option -> option.matches("--trace=/(.*/)?a"))
        .endsWith("~/b");
    assertThatThrownBy(() -> AddedOptions.apply(translate("-s"), "explore"))
        .hasMessageContaining("without gdb");
  }

  @Test
  void guestReachesTheLoopbackOfItsHostAsInQemu() {
    assertThat(translate("-netdev user,id=n -device virtio-net-device,netdev=n"))
        .contains("--host-port=all");
  }

  @Test
  void gdbIsLetInOnlyFromThisComputer() {
    assertThat(translate("-S -gdb tcp::26000")).contains("--stopped", "--gdb=26000");
    assertThat(translate("-s")).contains("--gdb=1234");
    assertThatThrownBy(() -> translate("-gdb tcp:0.0.0.0:1234"))
        .hasMessageContaining("expected tcp::PORT");
  }

  @ParameterizedTest
  @ValueSource(strings = {"restrict=on", "restrict=yes", "restrict"})
  void isolatedGuestHasNoNetwork(String restrict) {
    assertThat(translate("-netdev user,id=n," + restrict + " -device virtio-net-device,netdev=n"))
        .contains("--virtio=legacy,none,none,none,none,none,none,none,net")
        .noneMatch(option -> option.startsWith("--nat") || option.startsWith("--publish"));
    assertThat(notes).singleElement().asString().startsWith("restrict=on: nothing is connected");
  }

  @Test
  void propertiesThatChangeNothingAreAccepted() {
    translate(
        "-machine type=virt,accel=tcg,aclint=off,usb=off -accel tcg,thread=multi -m size=1G -cpu"
            + " rv64,h=false,zba=true,sstc=on,svvptc=on,sv48=on,sv57=off -smp"
            + " cpus=1,cores=1,threads=1,sockets=1 -drive"
            + " file=a,if=virtio,format=raw,cache=unsafe,aio=threads,discard=unmap,index=0 -netdev"
            + " user,id=n,restrict=off,ipv6=off,net=10.0.2.0/24,dhcpstart=10.0.2.15 -device"
            + " virtio-net-device,netdev=n,id=card");
    assertThat(notes).isEmpty();
  }

  @Test
  void extensionsAreLeftOutTogether() {
    assertThat(translate("-cpu rv64,zkr=off")).contains("--cpu=rv64gc");
    assertThat(notes)
        .containsExactly("-cpu rv64,zkr=off: the guest gets RV64GC without further extensions");
    assertThat(translate("-cpu rv64")).noneMatch(option -> option.startsWith("--cpu"));
  }

  @Test
  void commandLineOfPicolibcWorks() {
    assertThat(
            translate(
                "-chardev stdio,mux=on,id=stdio0 -semihosting-config enable=on,chardev=stdio0,arg=hi"
                    + " -monitor none -serial none -machine virt,accel=tcg -cpu"
                    + " rv64,mmu=false,pmp=false,h=false,i=true,e=false,g=false,m=true,a=true,f=true,d=true,c=true,s=false,u=false"
                    + " -kernel test -nographic -bios none"))
        .contains("--semihosting", "--append=hi");
    assertThat(notes).containsExactly("-cpu: the processor keeps mmu, pmp, g, s, u");
  }

  @ParameterizedTest
  @CsvSource({"-M, ?, virt", "--machine, help, virt", "-cpu, ?, rv64", "-device, help, virtio-blk"})
  void questionsAreAnswered(String option, String question, String answer) {
    StringWriter out = new StringWriter();
    int exit =
        Main.commandLineFor("qemu")
            .setOut(new PrintWriter(out))
            .execute("qemu", "-nographic", option, question);
    assertThat(exit).isZero();
    assertThat(out.toString()).contains(answer);
  }

  @Test
  void deviceTreeIsWrittenWithoutGuest(@TempDir Path folder) throws IOException {
    Path tree = folder.resolve("virt.dtb");
    assertThat(Main.commandLineFor("qemu").execute("qemu", "-M", "virt,dumpdtb=" + tree)).isZero();
    assertThat(ByteBuffer.wrap(Files.readAllBytes(tree)).getInt()).isEqualTo(0xd00d_feed);
  }

  @Test
  void loaderPutsKernelWhereFirmwareExpectsIt() {
    assertThat(translate("-bios sbi.bin -device loader,file=os.bin,addr=0x80200000"))
        .contains("--bios=sbi.bin", "--kernel=os.bin");
    assertThat(translate("-device loader,file=os.bin,addr=0x80000000 -bios none"))
        .contains("--kernel=os.bin");
    assertThatThrownBy(() -> translate("-device loader,file=os.bin,addr=0x80400000"))
        .hasMessageContaining("expected a kernel at 0x80200000");
    assertThatThrownBy(() -> translate("-kernel a -device loader,file=b,addr=0x80200000"))
        .hasMessageContaining("and no other");
  }

  @Test
  void formatsOtherThanRawAreRefused() {
    assertThatThrownBy(() -> translate("-drive file=a.qcow2,format=qcow2"))
        .hasMessageContaining("qemu-img convert");
  }

  private List<String> onAmd64(String options) {
    return new QemuTranslation(Architecture.AMD64, notes::add).of(List.of(options.split(" ")));
  }

  @Test
  void microvmTakesTheOptionsOfKernelDevelopers() {
    assertThat(
            onAmd64(
                "-M microvm,x-option-roms=off,pit=off,pic=off,rtc=off -enable-kvm -cpu host -m 512m -smp 2 -kernel bzImage"
                    + " -append console=ttyS0 -nodefaults -no-user-config -nographic -serial stdio -s -S"
                    + " -drive id=test,file=test.img,format=raw,if=none -device virtio-blk-device,drive=test"))
        .contains("--arch=amd64", "--kernel=bzImage", "--append=console=ttyS0 reboot=acpi")
        .contains("--smp=2", "--gdb=1234", "--stopped", "--disk=test.img,mode=rw")
        .noneMatch(it -> it.startsWith("--bios"));
    assertThat(notes).anyMatch(it -> it.startsWith("KVM is not used"));
  }

  @Test
  void pcIsRefusedWithTheNearestOptionsThatWork() {
    String nearest =
        "-M microvm -kernel bzImage -append root=/dev/vda -drive file=root.img,format=raw,if=none,id=disk0"
            + " -device virtio-blk-device,drive=disk0 -netdev user,hostfwd=tcp::2222-:22,id=net1"
            + " -device virtio-net-device,netdev=net1 -device virtio-rng-device";

    assertThatThrownBy(() ->
            onAmd64(
                "-kernel bzImage -append root=/dev/sda -hda root.img -net nic,model=e1000 -net user,hostfwd=tcp::2222-:22 -device virtio-rng-pci"))
        .hasMessageEndingWith(": " + nearest);
    assertThat(onAmd64(nearest + " -cpu kvm64,+smep,+smap"))
        .contains("--disk=root.img,mode=rw", "--publish=0.0.0.0:2222:22");
  }
}
