package org.outboxconnect.contract.internal.postgresql;

import java.util.Map;

/**
 * The version of a PostgreSQL server, judged by the bugs in logical decoding that
 * docs/compatibility.md describes.
 *
 * @param number the setting {@code server_version_num}
 */
public record ServerVersion(int number) {

  /** For each major version, the first minor version whose slots skip no rows. */
  private static final Map<Integer, Integer> WITHOUT_SKIPS = Map.of(14, 18, 15, 13, 16, 9, 17, 5);

  /** For each major version, the first minor version without any of those bugs. */
  private static final Map<Integer, Integer> WITHOUT_BUGS =
      Map.of(14, 19, 15, 15, 16, 11, 17, 7, 18, 1);

  /** Whether a slot can skip rows, which the one-table setup could never send again. */
  public boolean canSkipRows() {
    return minor() < WITHOUT_SKIPS.getOrDefault(major(), 0);
  }

  /** Whether logical decoding has a known bug. */
  public boolean isOutdated() {
    return minor() < WITHOUT_BUGS.getOrDefault(major(), 0);
  }

  /** Returns the advice for an outdated server. */
  public String remedy() {
    return "update PostgreSQL to %d.%d or newer"
        .formatted(major(), WITHOUT_BUGS.getOrDefault(major(), 0));
  }

  private int major() {
    return number / 10_000;
  }

  private int minor() {
    return number % 10_000;
  }

  @Override
  public String toString() {
    return major() + "." + minor();
  }
}
