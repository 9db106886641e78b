package org.outboxconnect.bench.page;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.outboxconnect.bench.pairing.Spread;

/**
 * The results in a file of {@code testing/benchmarks/figures}.
 *
 * @param description its first line, which says when and where it was measured
 */
record StoredRun(String description, Map<String, Spread> results) {

  static StoredRun parse(List<String> lines) {
    Map<String, Spread> results = new HashMap<>();
    for (String line : lines) {
      String[] parts = line.split(" ", -1);
      if (parts[0].equals("RATIO") || parts[0].equals("FIGURE")) {
        results.put(
            parts[1],
            new Spread(
                Double.parseDouble(parts[2]),
                Double.parseDouble(parts[3]),
                Double.parseDouble(parts[4]),
                Integer.parseInt(parts[5])));
      }
    }
    return new StoredRun(lines.get(0).substring("# ".length()), results);
  }

  /** Rounds a result for display. */
  static String number(double value) {
    return String.format(
        Locale.ROOT, value >= 100 ? "%,.0f" : value >= 10 ? "%.1f" : "%.2f", value);
  }
}
