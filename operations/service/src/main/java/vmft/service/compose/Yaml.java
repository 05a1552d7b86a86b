package vmft.service.compose;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;
import org.snakeyaml.engine.v2.schema.FailsafeSchema;
import vmft.core.TextFile;
import vmft.core.VmftException;
import vmft.service.Names;

/** Reads a YAML document into {@link Value}s, with its anchors and merges resolved. */
final class Yaml {
  /** Aliases can make a small file huge, or endless. */
  private static final int MAX_VALUES = 100_000;

  private static final int MAX_DEPTH = 30;

  /** Matches a no-break space in the indentation, or after a key. */
  private static final Pattern NO_BREAK_SPACE = Pattern.compile("[ -]*+([\\w.-]++:)?\\u00a0");

  private final Path file;
  private final Scope scope;
  private int values;

  /** Tells scalars without quotes and tag from those that are texts for certain. */
  private static final class MarksPlainScalars extends FailsafeSchema {
    @Override
    public ScalarResolver getScalarResolver() {
      return (text, isPlain) -> isPlain ? new Tag(Tag.PREFIX + "plain") : Tag.STR;
    }
  }

  private Yaml(Path file, Scope scope) {
    this.file = file;
    this.scope = scope;
  }

  static Value read(Path file, Scope scope) {
    LoadSettings settings =
        LoadSettings.builder()
            .setSchema(new MarksPlainScalars())
            .setMaxAliasesForCollections(MAX_VALUES)
            .build();
    Optional<Node> root;
    String text = TextFile.read(file);
    try {
      root = new Compose(settings).composeString(text);
    } catch (MarkedYamlEngineException e) { // its message quotes the file, which may have secrets
      refuseNoBreakSpace(file, text);
      throw VmftException.badInput(
          "%s:%d: this is not valid YAML: %s",
          file,
          lineOf(e.getProblemMark()),
          Names.printable(
              Stream.of(e.getContext(), e.getProblem())
                  .filter(it -> it != null && !it.isEmpty())
                  .map(Yaml::withoutQuotation)
                  .collect(Collectors.joining(", "))));
    } catch (YamlEngineException | IllegalArgumentException | StackOverflowError e) {
      throw VmftException.badInput(
          "%s: this is not valid YAML; it has control characters or wrong escapes, or is nested too deeply",
          file);
    }
    Node top =
        root.orElseThrow(() ->
            VmftException.badInput("%s: expected a section 'services', found an empty file", file));
    return new Yaml(file, scope).value(top, "", top, 0);
  }

  /** Text from a web page has them, and the parser would blame another line. */
  private static void refuseNoBreakSpace(Path file, String text) {
    List<String> lines = text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      if (NO_BREAK_SPACE.matcher(lines.get(i)).lookingAt()) {
        throw VmftException.badInput(
            "%s:%d: this is not valid YAML: expected a blank, found a no-break space; type the line's blanks again",
            file, i + 1);
      }
    }
  }

  /** A password without quotes may look like an alias, a tag or an escape. */
  private static String withoutQuotation(String problem) {
    return problem.replaceFirst(
        "(?s)(undefined alias|undefined tag handle|hexadecimal numbers).*",
        "$1; if this is a text, put it in single quotes");
  }

  private static int lineOf(Optional<Mark> mark) {
    return mark.map(it -> it.getLine() + 1).orElse(1);
  }

  /**
   * @param place the node whose line messages name
   */
  private Value value(Node node, String path, Node place, int depth) {
    Value nothing = new Value(file + ":" + lineOf(place.getStartMark()), path, null, scope);
    if (++values > MAX_VALUES || depth > MAX_DEPTH) {
      throw nothing.refuse("with its aliases, the file is too large or endless");
    }
    return switch (node.getTag().getValue()) {
      case "!reset" -> nothing.with(new Value.Replacement(null));
      case "!override" ->
          nothing.with(new Value.Replacement(filled(nothing, node, depth).content()));
      default -> {
        if (!node.getTag().getValue().startsWith(Tag.PREFIX) || node.getTag().equals(Tag.BINARY)) {
          // It may be a password.
          throw nothing.refuse("vmft does not support this tag; put a text with ! in quotes");
        }
        yield filled(nothing, node, depth);
      }
    };
  }

  private Value filled(Value nothing, Node node, int depth) {
    String path = nothing.path();
    if (node instanceof SequenceNode list) {
      return nothing.with(
          new Value.Items(
              list.getValue().stream().map(it -> value(it, path, it, depth + 1)).toList()));
    }
    if (node instanceof MappingNode map) {
      return nothing.with(new Value.Entries(entries(map, nothing, depth)));
    }
    ScalarNode scalar = (ScalarNode) node;
    boolean isPlain =
        scalar.getTag().getValue().equals("!override")
            ? scalar.isPlain()
            : !scalar.getTag().equals(Tag.STR);
    boolean isNull = isPlain && scalar.getValue().matches("|~|null|Null|NULL");
    return isNull ? nothing : nothing.with(new Value.Text(scalar.getValue(), isPlain));
  }

  /** A mapping's own entries win over merged ones, and earlier merged ones over later ones. */
  private Map<String, Value> entries(MappingNode map, Value parent, int depth) {
    Map<String, Value> own = new LinkedHashMap<>();
    List<Value> merged = new ArrayList<>();
    for (NodeTuple entry : map.getValue()) {
      if (!(entry.getKeyNode() instanceof ScalarNode key)) {
        throw parent.refuse("expected a name before the colon");
      }
      boolean merges = key.isPlain() && key.getValue().equals("<<");
      String shown = key.getValue().replaceFirst("(?s)=.*", "=…"); // NAME=value with a colon
      String path =
          merges ? parent.path() : (parent.path().isEmpty() ? "" : parent.path() + ".") + shown;
      Value value = value(entry.getValueNode(), path, key, depth + 1);
      if (merges) {
        merged.addAll(value.oneOrList());
      } else if (own.put(key.getValue(), value) != null) {
        throw value.refuse("it appears twice; delete one");
      }
    }
    merged.forEach(other -> other.entries().forEach(own::putIfAbsent));
    return own;
  }
}
