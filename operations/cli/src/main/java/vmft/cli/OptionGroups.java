package vmft.cli;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import vmft.core.Program;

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
      Health checks: --health-cmd --health-interval --health-timeout --health-retries \
      --health-start-period --health-start-interval --no-healthcheck
      Network: --publish --host-port --address --gateway --dns --bridge --switch --mac
      Disks: --volume --volume-from --disk --disk-reads
      Your own virtual machine: --disk-file --disk-size --cloud-init --ssh-key --boot-entry --card-name \
      --boot-anyway
      Protection: --backups --durable --keep --keep-dead --silence-limit --max-silence --digest-every \
      --full-digest-each
      Archives: --archive --archive-password --archive-every --archive-keep
      Changes to an existing machine: --dry-run --service --replace --discard --update-order --keep-releases \
      --new --discard-memory --discard-disk --no-durable --change-arch
      Console, log and messages: --interactive --console --console-listen --console-device \
      --trace --verbose --json --stop-with-stdin
      Kernel and board: --kernel --initrd --append --bios --dtb --entry --cpu --virtio --engine \
      --no-reboot --semihosting
      Other hosts: --certs --insecure
      """;

  /** The options that {@code --help} explains. It only names the others. */
  private static final Set<String> USUAL =
      Set.of(
          "--detach",
          "--arch",
          "--memory",
          "--package",
          "--copy",
          "--container",
          "--file",
          "--env",
          "--publish",
          "--address",
          "--volume",
          "--backups",
          "--durable");

  /** Usual options that {@code protect} does not explain, since they are for several hosts. */
  private static final Set<String> FOR_CLUSTERS = Set.of("--address", "--backups");

  private final boolean explainsAll;

  OptionGroups(boolean explainsAll) {
    this.explainsAll = explainsAll;
  }

  /** Lets the help of {@code up}, and of the commands with its options, use these groups. */
  void addTo(CommandLine command) {
    if (List.of("up", "protect", "config").contains(command.getCommandName())) {
      command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, this);
    }
  }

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
    List<String> further = new ArrayList<>();
    of(help.commandSpec())
        .forEach((subject, options) -> {
          Help.Layout layout = help.createDefaultLayout();
          for (OptionSpec option : options) {
            if (explainsAll) {
              layout.addOption(option, help.parameterLabelRenderer());
            } else if (isUsual(option.longestName(), help.commandSpec())) {
              layout.addOption(shortened(option), help.parameterLabelRenderer());
            } else if (!option.usageHelp() && !option.versionHelp()) {
              further.add(option.longestName());
            }
          }
          if (layout.textTable().rowCount() > 0) {
            text.append("%n%s:%n%s".formatted(subject, layout));
          }
        });
    if (!further.isEmpty()) {
      text.append(
              Program.named("%n'./vmft help --all %s' has the details, and explains these, too:%n")
                  .formatted(help.commandSpec().name()))
          .append(String.join(" ", further).replaceAll("(.{1,77})( |$)", "  $1\n"));
    }
    return text.toString();
  }

  private static boolean isUsual(String option, CommandSpec command) {
    return USUAL.contains(option)
        && !(command.name().equals("protect") && FOR_CLUSTERS.contains(option));
  }

  /** The option with only the first sentence of its description. */
  private static OptionSpec shortened(OptionSpec option) {
    return option.toBuilder().description(option.description()[0].split("(?<=\\.) ", 2)[0]).build();
  }
}
