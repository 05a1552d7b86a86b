package vmft.engine.jit.platform;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.APPEND;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import vmft.engine.EngineUnavailableException;

/**
 * Names generated code for Linux's {@code perf}, with {@code -Dvmft.perfMap[=SYMBOLS]}. The map
 * describes the cache at the end, so samples from before a {@code Relayout} get wrong names.
 */
public final class PerfMap {
  private static final String SYMBOLS = System.getProperty("vmft.perfMap");
  public static final boolean ON = SYMBOLS != null;

  /** A function in the output of {@code nm}, or in {@code /proc/kallsyms}. */
  private static final Pattern FUNCTION = Pattern.compile("(?m)^(\\p{XDigit}{1,16}) [tTwW] (\\S+)");

  /** Such lists have no sizes. Code further from a symbol belongs to something else. */
  private static final int MAX_FUNCTION_BYTES = 64 << 10;

  private record Range(int from, int to, String name) {}

  private final NavigableMap<Long, String> functions = new TreeMap<>(Long::compareUnsigned);
  private final List<Range> ranges = new ArrayList<>();

  PerfMap(String symbols) {
    for (Matcher line = FUNCTION.matcher(symbols); line.find(); ) {
      functions.put(Long.parseUnsignedLong(line.group(1), 16), line.group(2));
    }
  }

  /** Creates a map with the symbols from the file that the property names. */
  public static PerfMap create() {
    try {
      return new PerfMap(
          ON && !SYMBOLS.isEmpty() ? Files.readString(Path.of(SYMBOLS), ISO_8859_1) : "");
    } catch (IOException e) {
      throw new EngineUnavailableException(
          "vmft.perfMap: cannot read " + SYMBOLS + "; name a file with the output of nm, or none");
    }
  }

  /** Starts over with a cache that has no blocks. The arguments are positions in it. */
  public void clear(int blocksStart, int exitsStart, int exitsEnd) {
    ranges.clear();
    ranges.add(new Range(0, blocksStart, "engine:stubs"));
    ranges.add(new Range(exitsStart, exitsEnd, "engine:exits"));
  }

  /** The code between these positions translates the guest's code at an address. */
  public void name(int start, int end, long pc) {
    Map.Entry<Long, String> function = functions.floorEntry(pc);
    boolean near =
        function != null && Long.compareUnsigned(pc - function.getKey(), MAX_FUNCTION_BYTES) < 0;
    String name = near ? function.getValue() : "0x" + Long.toHexString(pc);
    ranges.add(new Range(start, end, "guest:" + name));
  }

  /** Returns the map's lines in perf's format, for a cache at this address. */
  List<String> lines(long address) {
    return ranges.stream()
        .map(it ->
            String.join(
                " ",
                Long.toHexString(address + it.from),
                Integer.toHexString(it.to - it.from),
                it.name))
        .toList();
  }

  /** A process has one such file. The JVM replaces it with the names of its methods first. */
  public void write(long address) {
    Path file = Path.of("/tmp/perf-" + ProcessHandle.current().pid() + ".map");
    try {
      ObjectName commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
      ManagementFactory.getPlatformMBeanServer().invoke(commands, "compilerPerfmap", null, null);
      Files.write(file, lines(address), APPEND, NOFOLLOW_LINKS);
    } catch (IOException | JMException e) {
      System.getLogger(PerfMap.class.getName())
          .log(System.Logger.Level.ERROR, "cannot write {0}: {1}", file, e);
    }
  }
}
