package vmft.service.compose;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import vmft.service.Progress;
import vmft.service.Refusals;
import vmft.service.compose.Value.Entries;

/**
 * Makes one document of several files, and of those that they name with {@code include} and {@code
 * extends}.
 */
final class Project {
  /** Ends cycles, and files that name others again and again. */
  private static final int MAX_REFERENCES = 200;

  private static final String NAME = "COMPOSE_PROJECT_NAME";

  private final Map<List<Path>, Value> extended = new HashMap<>();
  private int references;

  private Project() {}

  static Value read(
      ComposeFile.Selection selection, Map<String, String> environment, Progress progress) {
    Path folder = folderOf(selection.files().get(0));
    Map<String, String> values = new HashMap<>();
    Variables variables = Variables.of(values, progress);
    values.putAll(environment);
    variablesOf(selection.envFiles(), selection.files().get(0).resolveSibling(".env"), variables)
        .forEach(values::putIfAbsent);
    Scope scope =
        new Scope(
            folder,
            variables,
            progress,
            new Refusals(),
            new HashSet<>(),
            selection.namesVariables());
    List<Value> files = selection.files().stream().map(it -> Yaml.read(it, scope)).toList();
    values.putIfAbsent(
        NAME,
        files.stream()
            .flatMap(it -> it.get("name").map(Value::text).stream())
            .reduce((earlier, later) -> later)
            .orElse(
                String.valueOf(folder.getFileName())
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("[^a-z0-9_-]", "")));
    return new Project().merged(files);
  }

  private static Path folderOf(Path file) {
    return Objects.requireNonNullElse(file.toAbsolutePath().normalize().getParent(), file);
  }

  /**
   * @param usual is read if there are no files
   */
  private static Map<String, String> variablesOf(List<Path> files, Path usual, Variables outside) {
    Map<String, String> found = new HashMap<>();
    for (Path file : files.isEmpty() && Files.isRegularFile(usual) ? List.of(usual) : files) {
      found.putAll(EnvFile.read(file, outside.or(found)));
    }
    return found;
  }

  private Value merged(List<Value> files) {
    return files.stream()
        .map(it -> withIncluded(withExtended(it)))
        .reduce(
            files.get(0).with(null),
            (earlier, later) -> Merge.settled(Merge.of(earlier, later, "")));
  }

  private void follow(Value reference) {
    if (++references > MAX_REFERENCES) {
      throw reference.refuse(
          "this leads in a circle, or to more than %d files and services", MAX_REFERENCES);
    }
  }

  private Value withExtended(Value file) {
    if (!(file.get("services").content() instanceof Entries)) {
      return file;
    }
    Map<String, Value> services = new LinkedHashMap<>(file.get("services").entries());
    services.replaceAll((name, service) -> extended(file, service));
    Map<String, Value> sections = new LinkedHashMap<>(file.entries());
    sections.put("services", file.get("services").with(new Entries(services)));
    return file.with(new Entries(sections));
  }

  private Value extended(Value file, Value service) {
    if (!(service.content() instanceof Entries) || service.get("extends").isMissing()) {
      return service;
    }
    Value reference = service.get("extends");
    follow(reference);
    Value options = reference.options("service", "file");
    Value name = reference.orKey("service");
    Value other = options.get("file").map(this::extendedFile).orElse(file);
    Value base = other.get("services").entries().get(name.text());
    if (base == null) {
      throw name.refuse("there is no service %s", name.text());
    }
    return Merge.of(Merge.settled(extended(other, base)), service, "services.*");
  }

  private Value extendedFile(Value name) {
    Path file = existing(name);
    return extended.computeIfAbsent(
        List.of(file, name.scope().folder()),
        key -> Yaml.read(file, name.scope().in(folderOf(file), name.variables())));
  }

  private static Path existing(Value name) {
    if (!Files.isRegularFile(name.file())) {
      throw name.refuse("there is no file %s", name.file());
    }
    return name.file();
  }

  private Value withIncluded(Value file) {
    Value all = file.with(null);
    for (Value entry : Merge.settled(file.get("include")).list()) {
      follow(entry);
      Value options = entry.options("path", "env_file", "project_directory");
      List<Value> names = entry.orKey("path").oneOrList();
      if (names.isEmpty()) {
        throw entry.refuse("expected a 'path'");
      }
      names.stream().skip(1).forEach(this::follow);
      List<Path> paths = names.stream().map(Project::existing).toList();
      Path folder =
          options.get("project_directory").map(Value::file).orElse(folderOf(paths.get(0)));
      List<Path> envFiles =
          options.get("env_file").oneOrList().stream().map(Project::existing).toList();
      Variables outside = entry.variables();
      Scope scope =
          entry
              .scope()
              .in(folder, outside.or(variablesOf(envFiles, folder.resolve(".env"), outside)));
      all = Merge.of(all, merged(paths.stream().map(it -> Yaml.read(it, scope)).toList()), "");
    }
    return Merge.of(all, file, "");
  }
}
