package vmft.service.compose;

import java.nio.file.Path;
import java.util.Set;
import vmft.service.Progress;
import vmft.service.Refusals;

/**
 * What the values of one file have in common. All files share the last four.
 *
 * @param folder that its relative paths start from
 * @param noted the remarks so far
 * @param namesVariables whether commands get {@code ${NAME}} instead of the value of a variable
 */
record Scope(
    Path folder,
    Variables variables,
    Progress progress,
    Refusals refusals,
    Set<String> noted,
    boolean namesVariables) {
  Scope in(Path otherFolder, Variables otherVariables) {
    return new Scope(otherFolder, otherVariables, progress, refusals, noted, namesVariables);
  }
}
