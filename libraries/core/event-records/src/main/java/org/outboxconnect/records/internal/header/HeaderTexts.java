package org.outboxconnect.records.internal.header;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Header values by name, in insertion order. Nearly every row has only a few headers, so they are
 * kept in two arrays, which cost a third as much as a map. If there are many headers, a map from
 * name to array index is added. An instance holds the headers of one row, and is not thread-safe.
 */
final class HeaderTexts {

  private static final int FEW = 8;

  private @Nullable String[] names = new String[FEW];

  /** The value of each header in {@link #names}, or null if that header has been removed. */
  private @Nullable String[] texts = new String[FEW];

  private int size;

  /** Maps each name to its array index. It is null until there are more than {@link #FEW} names. */
  private @Nullable Map<String, Integer> places;

  @Nullable String get(String name) {
    int place = placeOf(name);
    return place < 0 ? null : texts[place];
  }

  /** Sets or replaces the value of a header. */
  void put(String name, String text) {
    int known = placeOf(name);
    // Compute the index in a separate statement, because append may replace the array "texts" with
    // a larger array. In texts[append(name)] = text, Java would still use the old array.
    int place = known < 0 ? append(name) : known;
    texts[place] = text;
  }

  void remove(String name) {
    int place = placeOf(name);
    if (place >= 0) {
      texts[place] = null;
    }
  }

  void forEach(BiConsumer<String, String> action) {
    for (int i = 0; i < size; i++) {
      String name = names[i];
      String text = texts[i];
      if (name != null && text != null) {
        action.accept(name, text);
      }
    }
  }

  private int placeOf(String name) {
    if (places != null) {
      return places.getOrDefault(name, -1);
    }
    for (int i = 0; i < size; i++) {
      if (name.equals(names[i])) {
        return i;
      }
    }
    return -1;
  }

  private int append(String name) {
    if (size == names.length) {
      names = Arrays.copyOf(names, 2 * size);
      texts = Arrays.copyOf(texts, 2 * size);
    }
    names[size] = name;
    if (places != null) {
      places.put(name, size);
    } else if (size == FEW) {
      places = placesOfAll();
    }
    return size++;
  }

  private Map<String, Integer> placesOfAll() {
    Map<String, Integer> all = new HashMap<>();
    for (int i = 0; i <= size; i++) {
      String name = names[i];
      if (name != null) {
        all.put(name, i);
      }
    }
    return all;
  }
}
