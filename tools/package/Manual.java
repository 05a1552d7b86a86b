import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.codegen.docgen.manpage.ManPageGenerator;
import vmft.cli.Main;

/**
 * Writes what a package tells about the commands: the man pages, as AsciiDoc, and the completion
 * for bash. Has the commands that help --all lists, in its order, except those that need a clone.
 */
public final class Manual {
  private static final Pattern COMMAND = Pattern.compile("(?m)^  ([a-z]+) +(\\S.*)$");

  private Manual() {}

  public static void main(String[] args) throws IOException {
    Path folder = Path.of(args[0]);
    CommandLine vmft = installed(help());
    Files.writeString(folder.resolve("vmft"), AutoComplete.bash("vmft", vmft));
    int status =
        ManPageGenerator.generateManPage(
            folder.toFile(), null, new boolean[0], false, vmft.getCommandSpec());
    System.exit(status);
  }

  private static String help() throws IOException {
    try (InputStream text = Main.class.getResourceAsStream("help-all.txt")) {
      return new String(text.readAllBytes(), UTF_8).split("\nDevelop vmft:")[0];
    }
  }

  private static CommandLine installed(String help) {
    Map<String, CommandLine> all = Main.commandLine().getSubcommands();
    CommandLine vmft = new CommandLine(new Main());
    vmft.getCommandSpec().usageMessage().description(help.lines().skip(1).findFirst().get());
    Matcher line = COMMAND.matcher(help);
    while (line.find()) {
      String name = line.group(1);
      vmft.addSubcommand(name, all.containsKey(name) ? all.get(name) : script(line.group(2)));
    }
    return vmft;
  }

  /** The launcher itself runs some commands, which picocli does not know. */
  private static CommandLine script(String summary) {
    CommandSpec spec = CommandSpec.create();
    spec.usageMessage().description(summary, "", "The option --help prints everything else.");
    return new CommandLine(spec);
  }
}
