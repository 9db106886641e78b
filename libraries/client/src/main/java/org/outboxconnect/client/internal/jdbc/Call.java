package org.outboxconnect.client.internal.jdbc;

import java.util.List;

/**
 * Describes a database call that this library makes, so that an error message can explain why the
 * call failed.
 *
 * @param what what the call does, as in "append 3 events"
 * @param uses the function or table that the call uses, quoted as in SQL
 * @param migrations the folder of the migrations that create that function or table
 * @param grant the hint that says which privileges a role needs for that function or table
 * @param ids the IDs of the call's events, in order
 * @param alternative a remedy other than running the migrations, to suggest if that function or
 *     table is missing; empty if there is no other remedy
 */
public record Call(
    String what,
    String uses,
    String migrations,
    String grant,
    List<String> ids,
    String alternative) {

  /** Describes a call that has no second remedy. */
  public Call(String what, String uses, String migrations, String grant, List<String> ids) {
    this(what, uses, migrations, grant, ids, "");
  }
}
