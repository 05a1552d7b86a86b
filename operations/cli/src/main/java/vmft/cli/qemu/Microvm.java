package vmft.cli.qemu;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Finds the command line for QEMU's {@code microvm} that is nearest to one for a PC. */
final class Microvm {
  private final List<String> words = new ArrayList<>();
  private int added;

  private Microvm() {}

  /** Returns the same arguments if they describe no PC. */
  static List<String> nearest(List<String> arguments) {
    Microvm line = new Microvm();
    if (arguments.stream().noneMatch(it -> it.matches("--?(M|machine)"))) {
      line.add("-M", "microvm");
    }
    for (Iterator<String> left = arguments.iterator(); left.hasNext(); ) {
      String word = left.next();
      if (word.matches("--?(M|machine|device|drive|hd[a-d]|nic|net|append)") && left.hasNext()) {
        line.translate(word, left.next());
      } else {
        line.add(word);
      }
    }
    return line.words;
  }

  private void add(String... more) {
    words.addAll(List.of(more));
  }

  private void translate(String word, String value) {
    switch (word.replaceFirst("^--?", "")) {
      case "M", "machine" -> add(word, value.matches("(type=)?microvm(,.*)?") ? value : "microvm");
      case "device" ->
          add(
              word,
              value
                  .replaceFirst("^(e1000e?|rtl8139)(?=,|$)", "virtio-net")
                  .replaceFirst("^(virtio-(blk|net|rng))(-pci)?(?=,|$)", "$1-device"));
      case "drive" -> {
        if (value.matches("(.*,)?if=none(,.*)?")) {
          add(word, value);
        } else {
          addDisk(value.replaceAll("(^|,)(if|id|index)=[^,]*", "").replaceFirst("^,", ""));
        }
      }
      case "nic", "net" -> {
        if (value.startsWith("user")) {
          String id = "net" + added++;
          add("-netdev", value.replaceAll(",model=[^,]*", "") + ",id=" + id);
          add("-device", "virtio-net-device,netdev=" + id);
        } else if (!value.startsWith("nic")) {
          add(word, value);
        }
      }
      case "append" -> add(word, value.replaceAll("\\broot=/dev/[sh]d", "root=/dev/vd"));
      default -> addDisk("file=" + value.replace(",", ",,") + ",format=raw");
    }
  }

  private void addDisk(String drive) {
    String id = "disk" + added++;
    add("-drive", drive + ",if=none,id=" + id, "-device", "virtio-blk-device,drive=" + id);
  }
}
