package vmft.protocol.explore;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.protocol.ProtocolSettings;

/** Writes out everything that an object reaches, so that equal texts mean equal behaviour. */
final class Fingerprint {
  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          List<Field> fields = new ArrayList<>();
          for (Class<?> part = type; part != null; part = part.getSuperclass()) {
            Stream.of(part.getDeclaredFields())
                .filter(it -> !Modifier.isStatic(it.getModifiers()))
                .forEach(fields::add);
          }
          fields.forEach(it -> it.setAccessible(true));
          return fields;
        }
      };

  private final StringBuilder text = new StringBuilder();
  private final IdentityHashMap<Object, Integer> visited = new IdentityHashMap<>();

  private Fingerprint() {}

  static String of(Object root) {
    Fingerprint fingerprint = new Fingerprint();
    fingerprint.add(root);
    return fingerprint.text.toString();
  }

  private void add(Object value) {
    text.append('(');
    if (value instanceof byte[] bytes) {
      text.append(Arrays.hashCode(bytes));
    } else if (value instanceof Collection<?> elements) {
      elements.forEach(this::add);
    } else if (value instanceof Map<?, ?> map) {
      add(map.keySet());
      add(map.values());
    } else if (value instanceof Optional<?> optional) {
      optional.ifPresent(this::add);
    } else if (value instanceof String sentence && sentence.contains(" ")) {
      text.append("reason"); // nothing decides by the text for operators
    } else if (value == null
        || value instanceof Enum<?>
        || value.getClass().getName().startsWith("java.")) {
      text.append(value);
    } else if (!value.getClass().isSynthetic() && !(value instanceof ProtocolSettings)) {
      addFields(value);
    }
    text.append(')');
  }

  private void addFields(Object value) {
    Integer earlier = value instanceof Record ? null : visited.putIfAbsent(value, visited.size());
    text.append(earlier == null ? value.getClass().getSimpleName() : earlier);
    try {
      for (Field field : earlier == null ? FIELDS.get(value.getClass()) : List.<Field>of()) {
        add(field.get(value));
      }
    } catch (IllegalAccessException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }
}
