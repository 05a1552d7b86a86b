package vmft.cli;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.files.Blueprints;
import vmft.host.records.Setting;
import vmft.machine.CardName;

/** Options for a guest that is a disk. */
final class LoaderOptions {
  @Option(
      names = "--boot-entry",
      paramLabel = "NUMBER|TEXT|default",
      description =
          "For a disk as the guest: start this entry of its boot menu, or the first whose title has this text, such as an older kernel's version. Each boot prints the menu.")
  private String entry;

  @Option(
      names = "--card-name",
      paramLabel = "NAME",
      description =
          "For a disk as the guest: the name of its network card, such as ens18, enp1s0, eno1 or eth0 (default: the one in its settings, else ens3).")
  private String card;

  /** Returns the settings for the options that are given. */
  Map<Setting, String> settings() {
    if (entry != null && !entry.matches("[\\w.+~()/-]{1,100}")) {
      throw VmftException.badInput(
          "--boot-entry: expected a number, or one word of a title such as 6.1.0-39, found '%s'",
          entry);
    }
    Map<Setting, String> settings = new EnumMap<>(Setting.class);
    Optional.ofNullable(entry).ifPresent(it -> settings.put(Setting.BOOT_ENTRY, it));
    card().ifPresent(it -> settings.put(Setting.CARD_NAME, it.text()));
    return settings;
  }

  /** What the loader's kernel arguments get; empty, or with a blank in front. */
  String arguments() {
    return Optional.ofNullable(settings().get(Setting.BOOT_ENTRY))
        .map(it -> " " + Blueprints.entryArgument(it))
        .orElse("");
  }

  Optional<CardName> card() {
    try {
      return Optional.ofNullable(card).map(CardName::new);
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }
}
