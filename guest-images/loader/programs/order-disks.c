// Makes the first SCSI disk /dev/sda, and so on. Linux probes disks concurrently, so their names would change from boot to boot.
//
// The loader puts this program into the initrd, as the first process. It loads the drivers with the initrd's own modprobe, binds one
// disk after the other, and becomes the next first process. A step that fails leaves its work to the initrd.
#include "first-process.h"

enum { MAX_DISKS = 32 };

int main(int argc, char **argv);

static void load(const char *module) {
  if (system_call(SYS_fork, 0, 0, 0, 0, 0, 0) == 0) {
    const char *words[] = {"modprobe", "-qb", module, NULL};
    system_call(SYS_execve, (long)"/sbin/modprobe", (long)words, 0, 0, 0, 0);
    system_call(SYS_execve, (long)"/usr/bin/modprobe", (long)words, 0, 0, 0, 0);
    exit_with(1);
  }
  system_call(SYS_wait4, -1, 0, 0, 0, 0, 0);
}

static void set(const char *path, const char *value, long length) {
  long file = system_call(SYS_openat, AT_FDCWD, (long)path, O_WRONLY, 0, 0, 0);
  system_call(SYS_write, file, (long)value, length, 0, 0, 0);
  system_call(SYS_close, file, 0, 0, 0, 0, 0);
}

int main(int argc, char **argv) {
  mount_at("/proc", "proc"); // modprobe reads the kernel's arguments
  mount_at("/sys", "sysfs");
  load("sd_mod");
  set("/sys/bus/scsi/drivers_autoprobe", "0", 1);
  load("virtio_pci");
  load("virtio_scsi");
  for (int unit = 0; unit < MAX_DISKS; unit++) {
    char name[] = {'0', ':', '0', ':', '0', ':', '0' + (unit < 10 ? unit : unit / 10), '0' + unit % 10};
    set("/sys/bus/scsi/drivers/sd/bind", name, sizeof name - (unit < 10));
  }
  set("/sys/bus/scsi/drivers_autoprobe", "1", 1);
  unmount("/sys");
  unmount("/proc");
  become("/vmft-keep-date", argc, argv);
  return (int)checked("/init", become("/init", argc, argv));
}
