package org.outboxconnect.client.internal.jdbc;

import java.util.List;

/**
 * Describes a call of this module for its error messages.
 *
 * @param what it does, as in "append 3 events"
 * @param uses the function or table, quoted as in SQL
 * @param migrations the folder of the migrations that create that function or table
 * @param grant what a role needs to use it
 * @param ids the IDs of its events, in order
 * @param alternative a second remedy if what it uses is missing; empty if there is none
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
