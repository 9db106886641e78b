package org.outboxconnect.monitor.internal.config;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.file.FileTrouble;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.DuplicateKeyException;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.schema.FailsafeSchema;

/**
 * Reads a YAML file into maps, lists and strings, within limits on size and depth. YAML aliases are
 * rejected because they can expand without bound. Anchors and tags are rejected too, because an
 * apparent anchor or tag is usually an unquoted password that starts with {@code &} or {@code !}.
 */
final class YamlFile {

  private static final int MAX_BYTES = 1 << 20;
  private static final int MAX_DEPTH = 20;
  private static final int MAX_NODES = 10_000;
  private static final String VALID = "valid YAML, one document, no tags";
  private static final String PLAIN = "YAML without anchors and aliases";

  /**
   * The hint for a syntax error. It replaces the parser's messages, which quote the file and so may
   * reveal a password.
   */
  private static final String HINT =
      "indent with spaces, not tabs; put single quotes around values that start with * & ! | > % @ `"
          + " or contain a comma, a backslash, \": \" or \" #\"";

  private final Path file;

  private YamlFile(Path file) {
    this.file = file;
  }

  /** Returns the top-level mapping, or throws {@link ConfigException}. */
  static Map<?, ?> read(Path file) {
    YamlFile yaml = new YamlFile(file);
    Object content = yaml.parse(yaml.text());
    if (content instanceof Map<?, ?> map) {
      return map;
    }
    if (content != null && !content.equals("")) {
      throw yaml.invalid("a mapping", Section.kind(content), "see example.yaml");
    }
    return Map.of();
  }

  private String text() {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw invalid("at most 1 MiB", "more", "check the path");
      }
      return decode(bytes);
    } catch (CharacterCodingException binary) {
      throw invalid(
          "UTF-8, or UTF-16 with a byte order mark",
          "another encoding",
          "check the path, and save the file as UTF-8");
    } catch (IOException failure) {
      throw invalid(
          "a readable file", FileTrouble.whenReading(failure), "check the path and permissions");
    }
  }

  /** Decodes any text in UTF-8, or in the Unicode encoding that its byte order mark names. */
  static String decode(byte[] bytes) throws IOException {
    StringWriter text = new StringWriter();
    new YamlUnicodeReader(new ByteArrayInputStream(bytes)).transferTo(text);
    return text.toString();
  }

  private @Nullable Object parse(String text) {
    LoadSettings settings =
        LoadSettings.builder()
            .setSchema(new FailsafeSchema())
            // Read a YAML null as the empty string. FailsafeSchema supports only strings, lists and
            // maps, and cannot construct null.
            .setTagConstructors(Map.of(Tag.NULL, nothing -> ""))
            .setMaxAliasesForCollections(0)
            .setAllowDuplicateKeys(false)
            .build();
    try {
      requirePlain(new Parse(settings).parseString(text));
      return new Load(settings).loadFromString(text);
    } catch (DuplicateKeyException duplicate) {
      throw invalid("unique keys", "a duplicate" + at(duplicate.getProblemMark()), "remove one");
    } catch (YamlEngineException | NumberFormatException failure) {
      throw invalid(VALID, "a syntax error" + at(failure, text), HINT);
    }
  }

  /** Enforces the limits that the loader has no setting for, before it builds anything. */
  private void requirePlain(Iterable<Event> events) {
    int depth = 0;
    int flowDepth = 0;
    int documents = 0;
    int nodes = 0;
    for (Event event : events) {
      switch (event.getEventId()) {
        case DocumentStart -> documents++;
        case MappingStart, SequenceStart -> {
          depth++;
          flowDepth += ((CollectionStartEvent) event).isFlow() ? 1 : 0;
        }
        case MappingEnd, SequenceEnd -> {
          depth--;
          flowDepth = Math.max(0, flowDepth - 1);
        }
        default -> {}
      }
      reject(documents > 1, VALID, "a second document", event);
      if (event instanceof NodeEvent && ++nodes > MAX_NODES) {
        throw invalid(
            "at most 10,000 keys and values", "more" + at(event.getStartMark()), "check the path");
      }
      reject(depth > MAX_DEPTH, "at most " + MAX_DEPTH + " levels", "more", event);
      reject(event instanceof AliasEvent, PLAIN, "an alias", event);
      reject(event instanceof NodeEvent n && n.getAnchor().isPresent(), PLAIN, "an anchor", event);
      boolean tagged =
          event instanceof ScalarEvent scalar
              ? scalar.getTag().isPresent()
              : event instanceof CollectionStartEvent start && start.getTag().isPresent();
      reject(tagged, VALID, "a tag", event);
      // In {password: ab,cd}, the rest of the password is a key, so no error may quote that key.
      boolean empty = event instanceof ScalarEvent s && s.isPlain() && s.getValue().isEmpty();
      reject(empty && flowDepth > 0, "key: value", "a key without a value", event);
    }
  }

  private void reject(boolean condition, String expected, String found, Event event) {
    if (condition) {
      throw invalid(expected, found + at(event.getStartMark()), HINT);
    }
  }

  private ConfigException invalid(String expected, String found, String hint) {
    return new ConfigException(List.of(new ConfigProblem(file.toString(), expected, found, hint)));
  }

  private static String at(RuntimeException failure, String text) {
    if (failure instanceof ReaderException unprintable) {
      // A ReaderException gives only the position of the invalid character in the whole text, so
      // compute the line and the column from that position.
      String before = text.substring(0, Math.min(unprintable.getPosition(), text.length()));
      long line = before.chars().filter(letter -> letter == '\n').count() + 1;
      return " at line %d, column %d".formatted(line, before.length() - before.lastIndexOf('\n'));
    }
    return failure instanceof MarkedYamlEngineException marked ? at(marked.getProblemMark()) : "";
  }

  private static String at(Optional<Mark> mark) {
    return mark.map(m -> " at line %d, column %d".formatted(m.getLine() + 1, m.getColumn() + 1))
        .orElse("");
  }
}
