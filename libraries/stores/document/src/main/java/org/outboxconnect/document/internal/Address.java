package org.outboxconnect.document.internal;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * The address of a document store.
 *
 * @param url the URL without the parameter {@code retentionDays}
 * @param retention how long published events are kept, as given by {@code retentionDays}; null if
 *     the URL lacks that parameter
 */
public record Address(StoreUrl url, @Nullable Duration retention) {

  private static final Pattern RETENTION = Pattern.compile("(?i)(?<=[?&])retentionDays=([^&]*)&?");

  static Address of(StoreUrl given) {
    Matcher days = RETENTION.matcher(given.url());
    if (!days.find()) {
      return new Address(given, null);
    } else if (!days.group(1).matches("\\d{1,4}")) {
      throw new InvalidInputException(
          "The URL's retentionDays is invalid", "use a whole number from 0 to 9999");
    }
    Duration retention = Duration.ofDays(Integer.parseInt(days.group(1)));
    return new Address(
        new StoreUrl(
            days.replaceFirst("").replaceFirst("[?&]$", ""), given.user(), given.password()),
        retention);
  }

  /**
   * Matches the URL against {@code form}, and returns the matcher. This method is for stores whose
   * SDK finds the credentials by itself, so it also rejects a user or password.
   *
   * @throws IllegalArgumentException if the URL does not match, or if a user or password is given
   */
  public Matcher requireForm(Pattern form, String example) {
    Matcher parts = form.matcher(url.url());
    if (!parts.matches()) {
      throw new InvalidInputException(
          "The store's URL is malformed", "use the form %s".formatted(example));
    } else if (url.user() != null || url.password() != null) {
      throw new InvalidInputException(
          "This store takes no user or password",
          "remove them; the vendor's SDK finds its credentials in the usual places");
    }
    return parts;
  }

  /** The URL without secrets. */
  @Override
  public String toString() {
    return url.toString();
  }
}
