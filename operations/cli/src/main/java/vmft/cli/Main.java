package vmft.cli;

import static java.util.Map.entry;

import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;
import vmft.channel.HostAndPort;
import vmft.channel.netty.RepeatedInquiry;
import vmft.core.Program;
import vmft.core.TypedText;
import vmft.core.Version;
import vmft.engine.jit.memory.WindowRules;
import vmft.host.ExportArgument;
import vmft.host.records.TimeSpan;
import vmft.host.records.VolumeSetting;
import vmft.inspect.SlicedReplay.Slice;
import vmft.log.EntryType;
import vmft.machine.Architecture;
import vmft.playback.Moment;
import vmft.tas.raft.ArbiterGroup;

/** The {@code vmft} command. The launcher prints the same help text before vmft is built. */
@Command(name = "vmft", mixinStandardHelpOptions = true, versionProvider = Main.VersionText.class)
public final class Main implements Callable<Integer> {
  /** A class of its own, so that a relayed command loads none of them. */
  private static final class Builtin {
    static final Map<String, Class<?>> COMMANDS =
        Map.ofEntries(
            entry("run", RunCommand.class),
            entry("up", UpCommand.class),
            entry("config", ConfigCommand.class),
            entry("stop", LifecycleCommand.Stop.class),
            entry("start", LifecycleCommand.Start.class),
            entry("restart", RestartCommand.class),
            entry("remove", LifecycleCommand.Remove.class),
            entry("releases", ReleasesCommand.class),
            entry("rollback", RollbackCommand.class),
            entry("archives", ArchivesCommand.class),
            entry("restore", RestoreCommand.class),
            entry("recover", LifecycleCommand.Recover.class),
            entry("copies", CopiesCommand.class),
            entry("replica", ReplicaOfHostCommand.class),
            entry("local-hosts", LocalHostsCommand.class),
            entry("qemu", QemuCommand.class),
            entry("protect", ProtectCommand.class),
            entry("primary", PrimaryCommand.class),
            entry("backup", BackupCommand.class),
            entry("console", ConsoleCommand.class),
            entry("logs", LogsCommand.class),
            entry("exec", ExecCommand.class),
            entry("cp", CopyCommand.class),
            entry("image", ImageCommand.class),
            entry("status", StatusCommand.class),
            entry("ps", PsCommand.class),
            entry("suspend", ChangeCommand.Suspend.class),
            entry("snapshot", ChangeCommand.Snapshot.class),
            entry("failover", ChangeCommand.Failover.class),
            entry("unprotect", ChangeCommand.Unprotect.class),
            entry("reprotect", ChangeCommand.Reprotect.class),
            entry("certs", CertsCommand.class),
            entry("host", HostCommand.class),
            entry("tas", TasCommand.class),
            entry("switch", SwitchCommand.class),
            entry("disk", DiskCommand.class),
            entry("trace", TraceCommand.class),
            entry("replay", ReplayCommand.class),
            entry("bisect", BisectCommand.class),
            entry("explore", ExploreCommand.class),
            entry("doctor", DoctorCommand.class),
            entry("warm-up", WarmUpCommand.class),
            entry("help", HelpCommand.class));
  }

  static {
    JavaCommand.avoidSpawnHelper(); // first: the JDK chooses when the environment is first read
    System.setProperty("vmft", Program.NAME); // picocli puts it where a help text says ${vmft}
  }

  @Spec private CommandSpec spec;

  /** Adds subcommands to {@code vmft}; other modules register one with {@link ServiceLoader}. */
  public interface CommandProvider {
    /** Returns the commands by their name. */
    Map<String, Class<?>> commands();
  }

  public static void main(String[] args) {
    // The hypervisor is a library, too, and warns through the JDK's logger.
    System.setProperty("java.util.logging.SimpleFormatter.format", "vmft: %4$s: %5$s%n");
    // Each of these libraries would search all jars, or load classes that no option needs.
    System.setProperty("picocli.disable.closures", "true");
    System.setProperty("picocli.converters.excludes", "java.sql.*,java.time.*");
    System.getProperties().putIfAbsent("slf4j.provider", StderrLog.class.getName());
    System.getProperties().putIfAbsent("slf4j.internal.verbosity", "WARN");
    if (args.length == 1 && (args[0].equals("--version") || args[0].equals("-V"))) {
      System.out.println(String.join("\n", new VersionText().getVersion()));
      return;
    }
    WaitNotice.startFor(args);
    try {
      TypedText.requireArguments(args);
      OptionalInt relayed = RelayedCommand.run(args);
      if (relayed.isPresent()) {
        System.exit(relayed.getAsInt());
      }
    } catch (InterruptedException | RuntimeException e) {
      System.exit(new Errors().handleExecutionException(e, commandLineFor(args), null));
    }
    WindowRules.ownProcess();
    CommandLine command = commandLineFor(args);
    try {
      int code = command.execute(args);
      RepeatedInquiry.closeUnused();
      System.exit(code);
    } catch (OutOfMemoryError e) { // picocli handles only exceptions
      System.exit(new Errors().handleExecutionException(new ExecutionException(e), command, null));
    }
  }

  /**
   * Sets up only the command that the arguments name, because setting up all of them takes longer
   * than a small guest runs. Wrong names need all, to suggest a similar one.
   */
  public static CommandLine commandLineFor(String... args) {
    String name = args.length == 0 ? "" : args[0];
    Class<?> command = Builtin.COMMANDS.get(name);
    if (command == null) {
      for (CommandProvider provider : ServiceLoader.load(CommandProvider.class)) {
        command = provider.commands().getOrDefault(name, command);
      }
    }
    return command == null || command == HelpCommand.class
        ? commandLine()
        : configured(new CommandLine(new Main()).addSubcommand(name, command))
            .setExpandAtFiles(
                !List.of(args)
                    .contains("--")); // a guest's command may have arguments such as @file
  }

  /** The complete command, with the subcommands of every {@link CommandProvider}. */
  public static CommandLine commandLine() {
    CommandLine vmft = new CommandLine(new Main());
    Builtin.COMMANDS.forEach(vmft::addSubcommand);
    for (CommandProvider provider : ServiceLoader.load(CommandProvider.class)) {
      provider.commands().forEach(vmft::addSubcommand);
    }
    return configured(vmft);
  }

  /** Sets up a command line that returns exit codes and never throws. */
  static CommandLine configured(CommandLine commandLine) {
    Errors errors = new Errors();
    simplifyHelp(commandLine);
    Map<String, IHelpSectionRenderer> help = commandLine.getHelpSectionMap();
    help.clear();
    help.put(UsageMessageSpec.SECTION_KEY_HEADER, new HelpFile());
    return commandLine
        .registerConverter(HostAndPort.class, new Parser<>(HostAndPort::parse))
        .registerConverter(ArbiterGroup.class, new Parser<>(ArbiterGroup::parse))
        .registerConverter(Architecture.class, new Parser<>(Architecture::of))
        .registerConverter(EntryType.class, new Parser<>(EntryType::parse))
        .registerConverter(ExportArgument.class, new Parser<>(ExportArgument::parse))
        .registerConverter(VolumeSetting.class, new Parser<>(VolumeSetting::parse))
        .registerConverter(TimeSpan.class, new Parser<>(TimeSpan::parse))
        .registerConverter(Moment.class, new Parser<>(Moment::parse))
        .registerConverter(Seeds.class, new Parser<>(Seeds::parse))
        .registerConverter(Slice.class, new Parser<>(Slice::parse))
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setParameterExceptionHandler(errors)
        .setExecutionExceptionHandler(errors);
  }

  /** Makes help readable: picocli cuts off long descriptions and repeats every option on top. */
  private static void simplifyHelp(CommandLine commandLine) {
    commandLine.getCommandSpec().usageMessage().abbreviateSynopsis(true);
    new OptionGroups(/* explainsAll= */ false).addTo(commandLine);
    Map<String, CommandLine> subcommands = commandLine.getSubcommands();
    if (!subcommands.isEmpty()) {
      commandLine
          .getHelpSectionMap()
          .put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, new CommandList());
      subcommands.values().forEach(Main::simplifyHelp);
    }
  }

  // These are classes, not lambdas, because class data sharing cannot archive a lambda that
  // implements an interface of picocli, and creating one when vmft starts is slow.

  public record Parser<T>(Function<String, T> parser) implements ITypeConverter<T> {
    @Override
    public T convert(String text) {
      try {
        return parser.apply(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
    }
  }

  private static final class HelpFile implements IHelpSectionRenderer {
    @Override
    public String render(Help help) {
      return HelpCommand.text("help.txt");
    }
  }

  /** One line for each subcommand, with the first sentence of its description. */
  private static final class CommandList implements IHelpSectionRenderer {
    @Override
    public String render(Help help) {
      StringBuilder lines = new StringBuilder();
      for (Help command : help.subcommands().values()) {
        CommandSpec spec = command.commandSpec();
        String summary = spec.usageMessage().description()[0].split("(?<=\\.) ", 2)[0];
        lines.append("  %-12s %s%n".formatted(spec.name(), summary));
      }
      return lines.toString();
    }
  }

  @Override
  public Integer call() {
    spec.commandLine().usage(spec.commandLine().getErr());
    return ExitStatus.USAGE.code();
  }

  /** Prints the version and the JVM, for bug reports. */
  static final class VersionText implements IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {
        "vmft " + Version.ofTheBuild(),
        "Java %s on %s %s"
            .formatted(
                Runtime.version(), System.getProperty("os.name"), System.getProperty("os.arch"))
      };
    }
  }
}
