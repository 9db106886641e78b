package org.outboxconnect.connect.internal.cdc.change;

import org.outboxconnect.contract.internal.Queries;

/**
 * An outbox that a connector reads.
 *
 * @param oid identifies the table, also after it was renamed
 * @param installation the quoted name of the schema whose {@code outbox_registry} lists it
 * @param filter the SQL condition for the rows of the connector's shard
 */
public record Outbox(long oid, String installation, String schema, String name, String filter) {

  public String plainName() {
    return schema + "." + name;
  }

  public String quotedName() {
    return Queries.identifier(schema) + "." + Queries.identifier(name);
  }
}
