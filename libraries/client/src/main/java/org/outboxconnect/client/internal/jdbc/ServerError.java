package org.outboxconnect.client.internal.jdbc;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The fields of an error that the server has sent. The detail contains values of the row, so it is
 * read only to find the event's ID, and is never shown.
 */
public record ServerError(
    @Nullable String message,
    @Nullable String detail,
    @Nullable String constraint,
    @Nullable String column,
    @Nullable String routine,
    boolean isInFunction) {

  private static final String UUID = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
  // These patterns find the ID in the details "Failing row contains (<id>, …" and "Key (id)=(<id>)
  // already exists", whichever language the server uses for its messages.
  private static final Pattern ROW = Pattern.compile("^[^(]*\\((" + UUID + "), ");
  private static final Pattern KEY = Pattern.compile("\\(id[^)]*\\)=\\((" + UUID + ")[,)]");

  /** The ID of the row that the server refused, if the error's detail quotes that row. */
  public Optional<String> refusedId() {
    return find(ROW);
  }

  /** The ID that already exists, if the error is about a duplicate ID. */
  public Optional<String> existingId() {
    return find(KEY);
  }

  private Optional<String> find(Pattern pattern) {
    Matcher matcher = pattern.matcher(detail == null ? "" : detail);
    return matcher.find() ? Optional.of(matcher.group(1)) : Optional.empty();
  }

  /**
   * Whether row-level security caused the error. This method tests the name of the PostgreSQL
   * source routine that reported the error. Testing the message would be unreliable, because the
   * server translates its messages. It does not translate routine names.
   */
  public boolean isFromPolicy() {
    return "ExecWithCheckOptions".equals(routine) || "check_enable_rls".equals(routine);
  }

  /** The rule that was broken: a constraint, or a column that must not be null. */
  public Optional<String> rule() {
    return constraint != null
        ? Optional.of(constraint)
        : Optional.ofNullable(column).map(name -> name + " NOT NULL");
  }
}
