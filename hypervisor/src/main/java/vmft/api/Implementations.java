package vmft.api;

import java.util.ServiceLoader;

/** Finds the internal classes that implement this package, so that it depends on none of them. */
final class Implementations {
  private Implementations() {}

  static <T> T of(Class<T> type) {
    return ServiceLoader.load(type, type.getClassLoader())
        .findFirst()
        .orElseThrow(() ->
            new MachineException(
                MachineException.Reason.UNAVAILABLE,
                "META-INF/services/%s is missing; keep it when you repackage vmft's jars"
                    .formatted(type.getName()),
                null));
  }
}
