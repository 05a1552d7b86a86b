package vmft.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import vmft.cli.Main;

/** Scripts for earlier releases keep working. */
class ReleasedCommandsTest {
  /** Every command of the releases so far, with its options. Never remove any. */
  private static final String OPTIONS =
      """
      backup: --append --bios --certs --console --console-device --console-listen --cpu
          --digest-every --disk --disk-reads --dtb --engine --full-digest-each --initrd
          --insecure --interactive --join --json --kernel --listen --mac --memory
          --silence-limit --stop-with-stdin --switch --tas --trace --verbose --virtio -append
          -bios -dtb -initrd -kernel -m
      bank: --history
      bench: --guest --json --quick --repetitions
      certs: --dir --observer
      clients: --certs --clients --history --insecure --seconds --seed --switch
      conformance: --count-check --engine --filter --json --limit --memory --record --timeout
          --traces -m
      console: --certs --insecure --linger --patience
      count-check: --append --bios --certs --console --console-device --console-listen --cpu
          --disk --disk-reads --dtb --engine --initrd --insecure --interactive --kernel --mac
          --memory --virtio -append -bios -dtb -initrd -kernel -m
      demo: --by-hand --clients --dir --freeze --json --kill --partition --seconds --seed
          --tmux
      demo debian: --dir --freeze --hand-over --json --kill --partition --seconds --seed
          --times
      demo disk: --clients --dir --json --seconds --seed --silence-limit
      demo linux: --again --dir --freeze --hand-over --json --kill --memory --partition
          --seconds --seed --silence-limit -m
      demo linux-disk: --dir --disk-away --freeze --hand-over --json --kill --partition --root
          --seconds --seed --silence-limit --times
      determinism: --append --bios --certs --console-device --cpu --digest-every --disk
          --disk-reads --dtb --engine --folder --initrd --insecure --json --kernel --mac
          --memory --runs --seconds --seed --virtio -append -bios -dtb -initrd -kernel -m
      disk copy: --certs --insecure --tls-cert --tls-key --tls-trust --verify
      disk info: --certs --insecure
      disk level: --certs --insecure --tls-cert --tls-key --tls-trust
      disk serve: --certs --export --insecure --json --listen --stop-with-stdin --tls
          --tls-cert --tls-clients --tls-key
      failover:
      fuzz: --instructions --seed
      lockstep: --append --bios --certs --console-device --cpu --disk --disk-reads --dtb
          --engine --initrd --insecure --kernel --mac --memory --seconds --seed --virtio
          -append -bios -dtb -initrd -kernel -m
      primary: --append --backup --bios --certs --console --console-device --console-listen
          --cpu --digest-every --disk --disk-reads --dtb --engine --full-digest-each --initrd
          --insecure --interactive --json --kernel --listen --mac --memory --name --patience
          --silence-limit --stop-with-stdin --switch --tas --trace --verbose --virtio -append
          -bios -dtb -initrd -kernel -m
      protect: --dir --publish
      replay: --bios --console --disk --dtb --engine --image --initrd --json --kernel --shake
          --snapshot -bios -dtb -initrd -kernel
      reprotect:
      run: --append --bios --certs --console --console-device --console-listen --cpu
          --digest-every --disk --disk-reads --dtb --engine --from --initrd --insecure
          --interactive --json --kernel --listen --mac --memory --passt --publish
          --stop-with-stdin --switch --tap --trace --virtio -append -bios -dtb -initrd -kernel
          -m
      simulate: --count --seed --seeds --verbose -v
      snapshot:
      soak: --dir --guest --json --minutes --seed --silence-limit --trace
      soak disk: --dir --disk-reads --image-mib --json --kill --kills --seed --silence-limit
      soak network: --dir --json --minutes --seed
      status: --json
      suspend:
      switch: --capture --certs --insecure --json --listen --passt --publish --stop-with-stdin
          --tap
      tas: --certs --dir --group --id --insecure --json --stop-with-stdin
      trace dump: --from --json --to --type
      trace stats: --json
      unprotect:
      """;

  /** From the manuals of these releases. */
  private static final List<String> EXAMPLES =
      List.of(
          "bench linux --quick --repetitions 1",
          "conformance riscv-tests/isa --filter rv64*-p-* --record",
          "count-check torture",
          "demo --kill backup",
          "demo --freeze",
          "demo linux-disk --disk-away 30",
          "determinism torture --runs 5",
          "disk copy nbds://h:1/disk backup.img --verify --tls-trust ca.pem",
          "disk serve --export x=nbd://127.0.0.1:10809/y,fence=/var/lib/vmft/x.fence",
          "disk serve --export d=d.img --tls-cert c.pem --tls-key k.pem --tls optional",
          "primary kv --backup b:7200 --tas t1=a:7300,t2=b:7300,t3=c:7300 --silence-limit 60",
          "backup kv --tas t1=a:7300,t2=b:7300,t3=c:7300 --disk nbd://h/x,mode=own",
          "run linux --disk data.img --interactive",
          "run --kernel Image --initrd initramfs.cpio.gz --memory 256 --append root=/dev/vda",
          "run -kernel Image -m 256 -append root=/dev/vda --console-device virtio",
          "simulate --seed 5 --verbose",
          "simulate --seeds 0..10000",
          "soak disk --kills 200 --kill primary",
          "switch --publish 8080:80 --publish 0.0.0.0:5353:53/udp",
          "tas --id t1 --group t1=a:7300,t2=b:7300,t3=c:7300 --dir arbiter",
          "trace dump torture.trace --from 2000000 --to 2012000 --type disk-done,power-off");

  private final CommandLine vmft = Main.commandLine();

  @Test
  void everyReleasedOptionIsKnown() {
    for (String line : OPTIONS.replaceAll("\\s*\\n\\s{2,}", " ").lines().toList()) {
      String[] parts = line.split(":", 2);
      CommandLine command = vmft;
      for (String name : parts[0].split(" ", -1)) {
        command = command.getSubcommands().get(name);
        assertThat(command).as(parts[0]).isNotNull();
      }
      for (String option : parts[1].strip().split(" ", -1)) {
        assertThat(option.isEmpty() || command.getCommandSpec().findOption(option) != null)
            .as("%s %s", parts[0], option)
            .isTrue();
      }
    }
  }

  @Test
  void releasedExamplesAreUnderstood() {
    for (String example : EXAMPLES) {
      assertThatCode(() -> vmft.parseArgs(example.split(" ")))
          .as(example)
          .doesNotThrowAnyException();
    }
  }
}
