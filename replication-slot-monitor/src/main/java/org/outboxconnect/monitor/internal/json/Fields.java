package org.outboxconnect.monitor.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.status.Words;

/** Writes the fields of JSON objects. An unknown value is written as null, never omitted. */
record Fields(JsonGenerator json) {

  private static final double MILLIS = 1e3;

  /** Writes the content of an object or array, without the enclosing braces or brackets. */
  @FunctionalInterface
  interface Part {

    void write() throws IOException;
  }

  /** Writes one value. */
  @FunctionalInterface
  interface Item<T> {

    void write(T value) throws IOException;
  }

  Fields text(String name, @Nullable String value) throws IOException {
    json.writeFieldName(name);
    json.writeString(value); // writes null for a null value
    return this;
  }

  Fields label(String name, @Nullable Enum<?> value) throws IOException {
    return text(name, value == null ? null : Words.label(value));
  }

  Fields lsn(String name, @Nullable Lsn value) throws IOException {
    return text(name, value == null ? null : value.toString());
  }

  Fields time(String name, @Nullable Instant value) throws IOException {
    return text(name, value == null ? null : value.toString());
  }

  Fields flag(String name, @Nullable Boolean value) throws IOException {
    if (value == null) {
      json.writeNullField(name);
    } else {
      json.writeBooleanField(name, value);
    }
    return this;
  }

  Fields count(String name, @Nullable Long value) throws IOException {
    if (value == null) {
      json.writeNullField(name);
    } else {
      json.writeNumberField(name, value);
    }
    return this;
  }

  Fields seconds(String name, @Nullable Duration value) throws IOException {
    return number(name, value == null ? null : (Double) (value.toMillis() / MILLIS));
  }

  /**
   * Writes a number. JSON has no infinity, so an infinite value is written as null. {@link
   * #endless} adds a second field that says whether the value is infinite.
   */
  Fields number(String name, @Nullable Double value) throws IOException {
    if (value == null || value.isInfinite() || value.isNaN()) {
      json.writeNullField(name);
    } else if (value == Math.rint(value) && Math.abs(value) < Long.MAX_VALUE) {
      // Write a whole number as a long, because a large double would be written with an exponent.
      json.writeNumberField(name, value.longValue());
    } else {
      json.writeNumberField(name, value);
    }
    return this;
  }

  /**
   * Writes a number of seconds that may be infinite, as the fields {@code <name>_seconds} and
   * {@code <name>_infinite}. For an infinite value, the first field is null and the second is true.
   */
  Fields endless(String name, @Nullable Double seconds) throws IOException {
    return number(name + "_seconds", seconds)
        .flag(name + "_infinite", seconds != null && seconds.isInfinite());
  }

  Fields object(String name, Part inner) throws IOException {
    json.writeObjectFieldStart(name);
    inner.write();
    json.writeEndObject();
    return this;
  }

  /** Writes a value as an object, or null if there is no value. */
  <T> Fields object(String name, @Nullable T value, Item<T> inner) throws IOException {
    if (value == null) {
      json.writeNullField(name);
      return this;
    }
    return object(name, () -> inner.write(value));
  }

  <T> Fields array(String name, List<T> values, Item<T> item) throws IOException {
    json.writeArrayFieldStart(name);
    for (T value : values) {
      item.write(value);
    }
    json.writeEndArray();
    return this;
  }

  /** Writes an array of objects. */
  <T> Fields objects(String name, List<T> values, Item<T> inner) throws IOException {
    return array(
        name,
        values,
        value -> {
          json.writeStartObject();
          inner.write(value);
          json.writeEndObject();
        });
  }

  Fields texts(String name, List<String> values) throws IOException {
    return array(name, values, json::writeString);
  }

  /**
   * Writes the reason why one of the monitor's queries returned no value. A {@link Reading} is the
   * result of such a query. The field is null if the query did return a value, or if {@code
   * reading} is null.
   */
  Fields why(String name, @Nullable Reading<?> reading) throws IOException {
    Reading.Unknown<?> unknown = reading instanceof Reading.Unknown<?> none ? none : null;
    return object(
        name,
        unknown,
        failure -> label("reason", failure.reason()).text("detail", failure.detail()));
  }
}
