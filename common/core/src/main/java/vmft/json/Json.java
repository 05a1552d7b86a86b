package vmft.json;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import java.io.IOException;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.util.StdConverter;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.log.MachineIdentity;

/**
 * How vmft writes records as JSON: their components and nothing else, nulls left out. Released
 * files and messages follow the defaults of Jackson 2.
 */
@SuppressWarnings("UnusedVariable") // fields of mix-ins only carry annotations
public final class Json {
  public static final ObjectMapper MAPPER =
      JsonMapper.builderWithJackson2Defaults()
          .changeDefaultVisibility(it ->
              it.withGetterVisibility(Visibility.NONE)
                  .withIsGetterVisibility(Visibility.NONE)
                  .withFieldVisibility(Visibility.ANY)
                  .withCreatorVisibility(Visibility.ANY))
          .changeDefaultPropertyInclusion(_ ->
              JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.ALWAYS))
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .addMixIn(MachineId.class, NameWithoutKey.class)
          .addMixIn(MachineIdentity.class, WithoutTerm.class)
          .addMixIn(Term.class, InIdentity.class)
          .build();

  private interface NameWithoutKey {
    @JsonValue
    String name();

    @JsonCreator
    static MachineId of(String name) {
      return MachineId.of(name);
    }
  }

  /** Identities contain {@code "machine":NAME,"generation":{"number":N}} instead of a term. */
  private abstract static class WithoutTerm {
    @JsonUnwrapped private Term term;
  }

  private abstract static class InIdentity {
    @JsonProperty("generation")
    @JsonSerialize(converter = Boxed.class)
    @JsonDeserialize(converter = Unboxed.class)
    private long number;
  }

  private record TermNumber(long number) {}

  private static final class Boxed extends StdConverter<Long, TermNumber> {
    @Override
    public TermNumber convert(Long number) {
      return new TermNumber(number);
    }
  }

  private static final class Unboxed extends StdConverter<TermNumber, Long> {
    @Override
    public Long convert(TermNumber term) {
      return term.number;
    }
  }

  private Json() {}

  /** The value on one line. */
  public static String line(Object value) {
    return MAPPER.writeValueAsString(value);
  }

  /** The value indented, for people. */
  public static String pretty(Object value) {
    return MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(value);
  }

  /** Reads a value. Unlike {@link #MAPPER}, it throws a checked exception for bad input. */
  public static <T> T parse(byte[] text, Class<T> type) throws IOException {
    try {
      return MAPPER.readValue(text, type);
    } catch (JacksonException e) {
      throw new IOException("expected JSON: " + e.getOriginalMessage(), e);
    }
  }

  /** Reads a value; empty if the text is not JSON of that type. */
  public static <T> Optional<T> read(String text, Class<T> type) {
    try {
      return Optional.ofNullable(MAPPER.readValue(text, type));
    } catch (JacksonException e) {
      return Optional.empty();
    }
  }
}
