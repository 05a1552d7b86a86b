package vmft.cli.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the loader's scripts with this computer's BusyBox. Each folder stands for a volume. */
@Tag("slow")
class LoaderScriptsTest {
  private static final Path LOADER = Path.of("../../guest-images/loader").toAbsolutePath();

  private static final String CHOOSE =
      """
      . "$here/menus"
      run=$PWD/run disk=sda
      mkdir -p run
      for root in "$PWD"/sd* "$PWD"/sd*/@*; do
        name=$(echo "${root#"$PWD"/}" | cut -d / -f 1)
        [ ! -d "$root" ] || echo "$root $name uuid-$name"
      done >run/volumes
      roots=$(cut -d ' ' -f 1 run/volumes)
      choose_kernel && echo "$(cat "$kernel") | $(cat $initrds </dev/null) | ${options#BOOT_IMAGE=* }"
      chosen warning
      """;

  @TempDir private Path folder;

  private void write(String path, String text) throws IOException {
    Files.createDirectories(folder.resolve(path).getParent());
    Files.writeString(folder.resolve(path), text + "\n", ISO_8859_1);
  }

  private String run(String script) throws IOException, InterruptedException {
    String tools =
        "mkdir bin; trap 'rm -r bin' EXIT; busybox --install -s bin; PATH=$PWD/bin here=$0\n";
    Process shell =
        new ProcessBuilder("busybox", "sh", "-c", tools + script, LOADER.toString())
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(shell.getInputStream().readAllBytes(), UTF_8).strip();
    assertThat(shell.waitFor()).as(output).isZero();
    return output;
  }

  private String choose(String variables) throws IOException, InterruptedException {
    return run(variables + "\n" + CHOOSE);
  }

  /** A folder /boot whose GRUB has one kernel, which contains the path of that folder. */
  private void grub(String boot) throws IOException {
    write(boot + "/vmlinuz", boot);
    write(
        boot + "/grub/grub.cfg",
        "menuentry Linux { linux %s/vmlinuz ro; }".formatted(boot.replaceFirst("^[^/]*", "")));
  }

  @ParameterizedTest
  @CsvSource({"'', 0, 5.9", "next_entry=1>0, 0, 6.10", "'', 6.10, 6.10", "'', 3, 5.9"})
  void debianHasASavedDefault(String variable, String wanted, String kernel) throws Exception {
    write("sda1/boot/vmlinuz-5.9", "5.9");
    write("sda1/boot/vmlinuz-6.10", "6.10");
    write("sda1/boot/grub/grubenv", "# GRUB Environment Block\nsaved_entry=older>old\n" + variable);
    write(
        "sda1/boot/grub/grub.cfg",
        """
        if [ -s $prefix/grubenv ]; then load_env; fi
        if [ "${next_entry}" ] ; then
          set default="${next_entry}"
          set next_entry=
          save_env next_entry
        else
          set default="${saved_entry}"
        fi
        if [ x"${feature_menuentry_id}" = xy ]; then menuentry_id_option="--id"; fi
        menuentry 'Memory test' --class x { linux16 /boot/missing; }
        submenu 'Older' $menuentry_id_option 'older' {
          menuentry "Linux 6.10" $menuentry_id_option 'new' { linux /boot/vmlinuz-6.10 ro; }
          menuentry 'Linux 5.9' $menuentry_id_option 'old' { linux /boot/vmlinuz-5.9 ro; }
        }\
        """);

    assertThat(choose(wanted.equals("0") ? "" : "wanted=" + wanted)).isEqualTo(kernel + " |  | ro");
  }

  @Test
  void redHatOrdersVersionsAsRpmDoes() throws Exception {
    for (String version :
        List.of(
            "0-rescue",
            "4.18.0-553.el8_10",
            "4.18.0-553.16.1.el8_10",
            "4.18.0-553.5.1.el8_10",
            "4.18.0-80.el8")) {
      write("sda1/vmlinuz-" + version, version);
      write(
          "sda1/loader/entries/0123abc-%s.conf".formatted(version),
          "linux /vmlinuz-%s\noptions $kernelopts ds=a\\;b m=4M\\$0x7".formatted(version));
    }
    write("sda1/grub2/grubenv", "saved_entry=0\nkernelopts=ro");
    write("sda1/grub2/grub.cfg", "load_env\nset default=\"${saved_entry}\"\nblscfg");

    assertThat(choose("")).isEqualTo("4.18.0-553.16.1.el8_10 |  | ro ds=a;b m=4M$0x7");
    assertThat(choose("wanted=3")).startsWith("4.18.0-553.el8_10 |");
  }

  @Test
  void extlinuxHasAMarkedDefault() throws Exception {
    write("sda1/boot/a", "a");
    write("sda1/boot/b", "b");
    write(
        "sda1/boot/extlinux.conf",
        "DEFAULT menu.c32\nLABEL a\n LINUX a\nLABEL b\n MENU DEFAULT\n LINUX b\n APPEND initrd=a ro");

    assertThat(choose("")).isEqualTo("b | a | ro");
  }

  @ParameterizedTest
  @CsvSource({
    "'', sda3/boot",
    "UUID=uuid-sda1 /boot ext4, sda1",
    "UUID=uuid-sda2 /boot ext4, sda2"
  })
  void fstabSaysWhichBootIsInUse(String fstab, String boot) throws Exception {
    for (String each : List.of("sda1", "sda2", "sda3/boot")) {
      grub(each);
    }
    write("sda3/etc/fstab", "#UUID=uuid-sda1 /boot ext4\n" + fstab);

    assertThat(choose("")).isEqualTo(boot + " |  | ro");
  }

  @Test
  void snapshotOfBtrfsIsNotTheSystem() throws Exception {
    for (String each : List.of("sda1/@before", "sda1/@root")) {
      grub(each + "/boot");
      write(each + "/etc/fstab", "UUID=uuid-sda1 / btrfs noatime,subvol=/@root");
    }

    assertThat(choose("")).isEqualTo("sda1/@root/boot |  | ro");
  }

  @Test
  void bootDiskComesFirstAndASecondSystemOnItIsNamed() throws Exception {
    for (String each : List.of("sda1/boot", "sdb1/boot", "sdb2/boot")) {
      grub(each);
    }

    assertThat(run(CHOOSE.replace("disk=sda", "disk=sdb")))
        .startsWith("sdb1/boot |")
        .endsWith("the one on sdb1, and not the one on sdb2");
  }

  /** A PE program whose sections contain their names and its version. */
  private void image(String path, String version) throws IOException {
    ByteBuffer file = ByteBuffer.allocate(1024).order(ByteOrder.LITTLE_ENDIAN);
    List<String> sections = List.of(".text", ".cmdline", ".initrd", ".linux");
    file.put("MZ".getBytes(UTF_8))
        .putInt(60, 64)
        .put(64, "PE".getBytes(UTF_8))
        .putShort(70, (short) 4)
        .putShort(84, (short) 16);
    for (int i = 0; i < sections.size(); i++) {
      byte[] content = (sections.get(i) + version).getBytes(UTF_8);
      int header = 64 + 24 + 16 + 40 * i;
      file.put(header, sections.get(i).getBytes(UTF_8)).putInt(header + 8, content.length);
      file.putInt(header + 20, 600 + 100 * i).put(600 + 100 * i, content);
    }
    write(path, new String(file.array(), ISO_8859_1));
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', 6.10",
    "'', default linux-6.9.efi, 6.9",
    "wanted=6.11, '', 6.11",
    "firmware=uefi, '', 6.10"
  })
  void systemdBootHasUnifiedKernelImages(String variables, String settings, String version)
      throws Exception {
    grub("sda2/boot");
    write("sda1/EFI/systemd/systemd-bootx64.efi", "");
    write("sda1/loader/loader.conf", settings);
    image("sda1/EFI/Linux/linux-6.9.efi", "6.9");
    image("sda1/EFI/Linux/linux-6.10.efi", "6.10");
    image("sda1/EFI/Linux/linux-6.11+0-3.efi", "6.11"); // it has failed three times

    assertThat(choose(variables))
        .isEqualTo(".linux%s | .initrd%1$s | .cmdline%1$s".formatted(version));
    assertThat(choose("firmware=bios")).startsWith("sda2/boot |");
  }

  @Test
  void firmwareStartsAnImageWithoutAMenu() throws Exception {
    image("sda1/EFI/BOOT/BOOTX64.EFI", "1");

    assertThat(choose("")).isEqualTo(".linux1 | .initrd1 | .cmdline1");
  }

  /** In these files, a semicolon ends a line. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          network/interfaces | iface lo inet loopback;iface ens18 inet dhcp;iface ens19 inet static; address 198.51.100.5/24 | ens18 - dhcp;ens19 - 198.51.100.5
          network/interfaces | #iface ens3 inet dhcp;iface br0 inet static; address 10.0.0.2; bridge_ports eno1 | eno1 - 10.0.0.2
          NetworkManager/system-connections/ens192 | [connection];id=ens192;interface-name=ens18;[ipv4];address1=192.0.2.50/24,192.0.2.1 | ens18 - 192.0.2.50
          NetworkManager/system-connections/old | [connection];interface-name=ens192;autoconnect=false | ``
          sysconfig/network-scripts/ifcfg-ens192 | NAME=ens192;DEVICE="ens18";BOOTPROTO=dhcp | ens18 - dhcp
          sysconfig/network/ifcfg-eth0 | BOOTPROTO='static';IPADDR='10.0.0.2/8' | eth0 - 10.0.0.2
          systemd/network/a.network | [Match];Name=enp1s0;MACAddress=52:54:00:AB:cd:ef;[Network];DHCP=ipv4 | enp1s0 52:54:00:ab:cd:ef dhcp
          netplan/a.yaml | network:;  ethernets:;    ens18:;      dhcp4: true;      routes:;      - to: 198.51.100.0/24;        via: 10.0.0.1 | ens18 - dhcp
          netplan/a.yaml | network:;  ethernets:;    ens18:;      nameservers:;        addresses:;        - 9.9.9.9;      addresses: [10.0.0.2/8];    ens19: {} | ens18 - 10.0.0.2;ens19 - -
          netplan/a.yaml | network:;  ethernets:;    eth0:;      addresses:;      - 10.0.0.2/8;      match:;        macaddress: 'bc:24:11:00:00:01';      set-name: eth0;  version: 2 | - bc:24:11:00:00:01 10.0.0.2
          """)
  void onlyWhatBindsSettingsNamesACard(String file, String text, String cards) throws Exception {
    write("settings", text.replace(';', '\n'));

    assertThat(run("awk -v file=etc/%s -f \"$here/network.awk\" settings".formatted(file)))
        .isEqualTo(cards.replace(';', '\n'));
  }
}
