package org.outboxconnect.diagnosis.internal.sample;

import static java.util.Objects.requireNonNull;

import java.util.Optional;
import java.util.function.Function;

/**
 * The result of a <i>probe</i>, which is one of the monitor's queries. A reading holds either a
 * value, or the reason why the value is missing. The monitor never takes a missing value as a sign
 * of health.
 *
 * @param <T> type of the value; immutable
 */
public sealed interface Reading<T> {

  /** Why a value is missing. */
  enum Reason {
    /** The role lacks a privilege. */
    MISSING_PRIVILEGE,
    /** The server's version is too old to provide the value. */
    NOT_ON_THIS_VERSION,
    /**
     * The server returned an error, or the connection broke. {@link Unknown#detail} starts with
     * PostgreSQL's SQLSTATE.
     */
    FAILED,
    /** The statement or a lock wait timed out. */
    TIMED_OUT,
    /**
     * There is nothing to read, for example because no consumer is connected to the slot, the
     * server is a standby, or the probe was not run.
     */
    NOT_APPLICABLE,
    /** The server answers, but too few replicas confirm its writes. */
    NOT_REPLICATING,
    /** The installation's schema is too old for this release. */
    SCHEMA_OUTDATED
  }

  /**
   * A reading that has a value.
   *
   * @param found the value
   * @param <T> its type
   */
  record Known<T>(T found) implements Reading<T> {

    /** Refuses null. */
    public Known {
      requireNonNull(found, "found");
    }
  }

  /**
   * A reading that has no value.
   *
   * @param reason why the value is missing
   * @param detail further information about the reason. For a missing privilege, it is the role to
   *     grant. For a failed query, it is the SQLSTATE and the server's error message
   * @param isUnreachable whether the server is down, refuses the login or is out of resources
   * @param <T> the type that a value would have
   */
  record Unknown<T>(Reason reason, String detail, boolean isUnreachable) implements Reading<T> {
    /**
     * Creates a reading without a value, and derives {@code isUnreachable}. The server counts as
     * unreachable after a timeout, or if the detail starts with an SQLSTATE of one of these
     * classes: 08 (connection), 28 (authorization), 3D (unknown database), 53 (insufficient
     * resources) or 57 (operator intervention).
     */
    public Unknown(Reason reason, String detail) {
      this(
          reason,
          detail,
          reason == Reason.TIMED_OUT || detail.matches("(?s)(08|28|3D|53|57)\\w{3}: .*"));
    }
  }

  /** Creates a reading with a value. */
  static <T> Reading<T> known(T value) {
    return new Known<>(value);
  }

  /** Creates a reading without a value. */
  static <T> Reading<T> unknown(Reason reason, String detail) {
    return new Unknown<>(reason, detail);
  }

  /** The value, if there is one. */
  default Optional<T> value() {
    return this instanceof Known<T> known ? Optional.of(known.found()) : Optional.empty();
  }

  /** Continues with the value. A reading without one keeps its reason. */
  default <U> Reading<U> flatMap(Function<T, Reading<U>> next) {
    return this instanceof Unknown<T> unknown
        ? new Unknown<>(unknown.reason(), unknown.detail(), unknown.isUnreachable())
        : next.apply(value().orElseThrow());
  }

  /** Converts the value. A reading without one keeps its reason. */
  default <U> Reading<U> map(Function<T, U> convert) {
    return flatMap(found -> known(convert.apply(found)));
  }

  /** Why there is no value; empty if there is one. */
  default Optional<Reason> whyUnknown() {
    return this instanceof Unknown<T> unknown ? Optional.of(unknown.reason()) : Optional.empty();
  }

  /** Whether a value exists but could not be read. */
  default boolean hasFailed() {
    return whyUnknown()
        .filter(why -> why != Reason.NOT_APPLICABLE && why != Reason.NOT_ON_THIS_VERSION)
        .isPresent();
  }

  /**
   * Returns a text that explains to the user why the value is missing; empty if there is a value.
   */
  default String explanation() {
    if (this instanceof Unknown<T> unknown) {
      return isHidden() ? "missing privilege: " + unknown.detail() : unknown.detail();
    }
    return "";
  }

  /** Whether the value is missing because the role lacks a privilege. */
  default boolean isHidden() {
    return whyUnknown().filter(Reason.MISSING_PRIVILEGE::equals).isPresent();
  }
}
