package org.outboxconnect.monitor.internal.config;

import static java.util.Objects.requireNonNullElse;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.DurationText;

/**
 * The syntax of a setting's value.
 *
 * @param expected describes the valid values in errors and in the reference documentation, for
 *     example {@code a duration}
 * @param parser converts the setting's text to a value; it returns null for an invalid text, and
 *     never throws
 * @param placeholder the value that is used in place of an invalid value, so that the rest of the
 *     configuration can still be read and checked
 * @param secret whether the value may contain a secret; such a value is never quoted in an error,
 *     and its surrounding whitespace is kept
 * @param <T> the parsed type
 */
record ValueSyntax<T>(
    String expected, Function<String, @Nullable T> parser, T placeholder, boolean secret) {

  private static final int MAX_PORT = 65_535;
  private static final Pattern ADDRESS = Pattern.compile("(\\[[^\\]]+]|[^:]+):(\\d{1,5})");
  private static final Pattern BYTES = Pattern.compile("(\\d{1,18})\\s?(B|[kMGT]B|[KMGT]iB)?");

  static final ValueSyntax<String> TEXT = matching("a string", "\\P{Cntrl}{1,500}");
  static final ValueSyntax<String> SECRET = secret("a string");
  static final ValueSyntax<String> DATABASE_URL =
      secret("a URL such as postgres://user@host:5432/database or jdbc:postgresql://host/database");
  static final ValueSyntax<String> SLOT =
      matching("a slot name (lower-case letters, digits, _)", "[a-z0-9_]{1,63}");
  static final ValueSyntax<String> SLOT_PATTERN =
      matching("a slot name in which * is a wildcard", "[a-z0-9_*]{1,63}");
  static final ValueSyntax<Path> FILE =
      new ValueSyntax<>("a path", ValueSyntax::path, Path.of(""), false);
  static final ValueSyntax<Long> SIZE =
      new ValueSyntax<>("a positive size such as 16MB or 100GiB", ValueSyntax::bytes, 1L, false);
  static final ValueSyntax<URI> WEB_URL =
      new ValueSyntax<>(
          "an http:// or https:// URL without user and password",
          ValueSyntax::webUrl,
          URI.create("http://x"),
          true);
  static final ValueSyntax<MonitorConfig.Listen> ADDRESS_AND_PORT =
      new ValueSyntax<>(
          "an address and port such as 127.0.0.1:9188 or [::]:9188",
          ValueSyntax::listen,
          new MonitorConfig.Listen("localhost", 0),
          false);

  @Nullable T parse(String text) {
    return parser.apply(secret ? text : text.strip());
  }

  static ValueSyntax<Duration> duration(String shortest, String longest) {
    Duration min = DurationText.parse(shortest).orElseThrow();
    Duration max = DurationText.parse(longest).orElseThrow();
    String expected = "a duration from %s to %s such as 90s or 5m".formatted(shortest, longest);
    return new ValueSyntax<>(
        expected, text -> within(DurationText.parse(text).orElse(null), min, max), min, false);
  }

  static ValueSyntax<Long> number(long max) {
    return new ValueSyntax<>(
        "an integer from 1 to " + max,
        text -> text.matches("\\d{1,18}") ? within(Long.valueOf(text), 1L, max) : null,
        1L,
        false);
  }

  static <E extends Enum<E>> ValueSyntax<E> oneOf(List<E> values) {
    Map<String, E> byName = new LinkedHashMap<>();
    values.forEach(v -> byName.put(v.name().toLowerCase(Locale.ROOT).replace('_', '-'), v));
    String expected = "one of " + String.join(", ", byName.keySet());
    return new ValueSyntax<>(expected, byName::get, values.get(0), false);
  }

  private static ValueSyntax<String> matching(String expected, String regex) {
    return new ValueSyntax<>(expected, text -> text.matches(regex) ? text : null, "", false);
  }

  private static ValueSyntax<String> secret(String expected) {
    return new ValueSyntax<>(expected, text -> text.isEmpty() ? null : text, "", true);
  }

  private static <T extends Comparable<T>> @Nullable T within(@Nullable T value, T min, T max) {
    return value != null && value.compareTo(min) >= 0 && value.compareTo(max) <= 0 ? value : null;
  }

  private static @Nullable Path path(String text) {
    try {
      return text.isBlank() ? null : Path.of(text);
    } catch (InvalidPathException invalid) {
      return null;
    }
  }

  private static @Nullable Long bytes(String text) {
    Matcher size = BYTES.matcher(text);
    if (!size.matches()) {
      return null;
    }
    String unit = requireNonNullElse(size.group(2), "B").toUpperCase(Locale.ROOT);
    long factor =
        (long) Math.pow(unit.contains("I") ? 1024 : 1000, "BKMGT".indexOf(unit.charAt(0)));
    long number = Long.parseLong(size.group(1));
    return number > 0 && number <= Long.MAX_VALUE / factor ? number * factor : null;
  }

  private static @Nullable URI webUrl(String text) {
    try {
      URI url = new URI(text.strip());
      boolean web = "http".equals(url.getScheme()) || "https".equals(url.getScheme());
      boolean address = url.getHost() != null && url.getPort() != 0 && url.getPort() <= MAX_PORT;
      return web && address && url.getUserInfo() == null ? url : null;
    } catch (URISyntaxException invalid) {
      return null;
    }
  }

  private static MonitorConfig.@Nullable Listen listen(String text) {
    Matcher matcher = ADDRESS.matcher(text);
    if (!matcher.matches() || Integer.parseInt(matcher.group(2)) > MAX_PORT) {
      return null;
    }
    String host = matcher.group(1).replaceAll("[\\[\\]]", "");
    return new MonitorConfig.Listen(host, Integer.parseInt(matcher.group(2)));
  }
}
