package org.outboxconnect.contract.internal.postgresql;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the scripts of the one-table setup have noted in the publication's comment. Each note is one
 * line, and the comment's other lines belong to the user:
 *
 * <pre>
 * Outbox Connect: possible gap until 2027-01-05T02:10:00.123456Z
 * Outbox Connect: the new slot starts at 0/16B3748
 * Outbox Connect: gaps acknowledged until 2027-01-05T08:30:00.000000Z
 * </pre>
 *
 * @param replacedSlotAt when the repair last replaced a lost slot; null if it never has
 * @param newSlotLsn where the slot that the repair last created has started; 0 if unknown
 * @param acknowledgedUntil the end of the last period that an operator has acknowledged
 */
public record GapNotes(
    @Nullable Instant replacedSlotAt, long newSlotLsn, Instant acknowledgedUntil) {

  /** The notes of a publication without a comment. */
  public static final GapNotes NONE = new GapNotes(null, 0, Instant.EPOCH);

  private static final String GAP = "Outbox Connect: possible gap until ";
  private static final String ACKNOWLEDGED = "Outbox Connect: gaps acknowledged until ";
  private static final Pattern NEW_SLOT =
      Pattern.compile(
          "(?m)^Outbox Connect: the new slot starts at (\\p{XDigit}{1,8})/(\\p{XDigit}{1,8})$");

  /** Reads a publication's comment. */
  public static GapNotes of(@Nullable String comment) {
    String text = comment == null ? "" : comment;
    return new GapNotes(
        timeAfter(GAP, text).orElse(null),
        newSlotLsn(text),
        timeAfter(ACKNOWLEDGED, text).orElse(Instant.EPOCH));
  }

  /** Whether an operator has acknowledged this gap. */
  public boolean acknowledges(PossibleGap gap) {
    return !gap.until().isAfter(acknowledgedUntil);
  }

  /** Returns the period that nobody has acknowledged, from these notes and a connector's offset. */
  public Optional<PossibleGap> unacknowledged(Optional<PossibleGap> ofConnector) {
    Optional<PossibleGap> ofRepair =
        Optional.ofNullable(replacedSlotAt).map(until -> new PossibleGap(null, until));
    return Stream.concat(ofConnector.stream(), ofRepair.stream())
        .filter(gap -> !acknowledges(gap))
        .reduce(PossibleGap::and);
  }

  private static long newSlotLsn(String comment) {
    Matcher halves = NEW_SLOT.matcher(comment);
    return halves.find()
        ? (Long.parseLong(halves.group(1), 16) << 32) + Long.parseLong(halves.group(2), 16)
        : 0;
  }

  private static Optional<Instant> timeAfter(String prefix, String comment) {
    try {
      return comment
          .lines()
          .filter(line -> line.startsWith(prefix))
          .map(line -> Instant.parse(line.substring(prefix.length()).strip()))
          .max(Instant::compareTo);
    } catch (DateTimeParseException editedByHand) {
      return Optional.empty();
    }
  }
}
