package vmft.cli;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Lists the options of {@code up} by subject, the most common ones first. The subjects cut across
 * the mixins, and picocli's own groups would change how options are parsed.
 */
public final class OptionGroups implements IHelpSectionRenderer {
  private static final String SUBJECTS =
      """
      The machine: --name --detach --arch --memory --smp
      Your own service: --package --copy --container --file --profile --env --env-file --user \
      --workdir --sysctl --refresh
      Network: --publish --address --gateway --dns --bridge --switch --mac
      Disks: --volume --volume-from --disk --disk-reads --add-disk
      Protection: --backups --durable --keep --silence-limit --max-silence --digest-every \
      --full-digest-each
      Changes to an existing machine: --new --discard-memory --discard-disk --no-durable \
      --change-arch
      Console, log and messages: --interactive --console --console-listen --console-device \
      --trace --verbose --json --stop-with-stdin
      Kernel and board: --kernel --initrd --append --bios --dtb --entry --cpu --virtio --engine \
      --no-reboot --semihosting
      Other hosts: --certs --insecure --tas
      """;

  /** The visible options by subject. Those without a subject come last, as "Other options". */
  public static Map<String, List<OptionSpec>> of(CommandSpec command) {
    Map<String, List<OptionSpec>> groups = new LinkedHashMap<>();
    List<OptionSpec> rest = new ArrayList<>(command.options());
    rest.removeIf(OptionSpec::hidden);
    for (String line : SUBJECTS.lines().toList()) {
      String[] parts = line.split(": ", 2);
      List<OptionSpec> options =
          Stream.of(parts[1].split(" ", -1))
              .map(command.optionsMap()::get)
              .filter(Objects::nonNull)
              .toList();
      groups.put(parts[0], options);
      rest.removeAll(options);
    }
    groups.put("Other options", rest);
    return groups;
  }

  @Override
  public String render(Help help) {
    StringBuilder text = new StringBuilder();
    of(help.commandSpec())
        .forEach(
            (subject, options) -> {
              Help.Layout layout = help.createDefaultLayout();
              layout.addOptions(options, help.parameterLabelRenderer());
              text.append("%n%s:%n%s".formatted(subject, layout));
            });
    return text.toString();
  }
}
