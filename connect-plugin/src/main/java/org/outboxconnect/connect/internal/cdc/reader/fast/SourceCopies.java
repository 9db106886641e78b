package org.outboxconnect.connect.internal.cdc.reader.fast;

import io.debezium.connector.postgresql.SourceInfo;
import io.debezium.connector.postgresql.connection.Lsn;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.time.Instant;
import java.util.Arrays;
import java.util.function.Function;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.CheckedStruct;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the struct {@code source}, which holds the metadata of a Debezium change event. Within a
 * transaction, the metadata of consecutive changes usually differs only in the LSN. In that case,
 * this class copies the previous struct and replaces the LSN. Without these copies, Debezium's
 * thread spends a fifth of its time on building and validating a new {@code source} struct for
 * every change.
 */
final class SourceCopies {

  private static final Logger LOG = LoggerFactory.getLogger(SourceCopies.class);
  private static final @Nullable Access ACCESS = access();

  /**
   * Handles for the private fields of {@link SourceInfo}, and for the private field {@code values}
   * of {@link Struct}.
   */
  private record Access(
      VarHandle schema,
      VarHandle table,
      VarHandle time,
      VarHandle transaction,
      VarHandle lastCommit,
      VarHandle values) {}

  private final Function<SourceInfo, Struct> original;
  private @Nullable Object[] inputs = {};
  private Object[] values = {};
  private String sequenceStart = "";

  SourceCopies(Function<SourceInfo, Struct> original) {
    this.original = original;
  }

  private static @Nullable Access access() {
    try {
      return new Access(
          field(SourceInfo.class, "schemaName", String.class),
          field(SourceInfo.class, "tableName", String.class),
          field(SourceInfo.class, "timestamp", Instant.class),
          field(SourceInfo.class, "txId", Long.class),
          field(SourceInfo.class, "lastCommitLsn", Lsn.class),
          field(Struct.class, "values", Object[].class));
    } catch (ReflectiveOperationException | RuntimeException e) {
      LOG.warn("Debezium builds the source of every change, which is slower", e);
      return null;
    }
  }

  private static VarHandle field(Class<?> owner, String name, Class<?> type)
      throws ReflectiveOperationException {
    return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
        .findVarHandle(owner, name, type);
  }

  synchronized Struct of(SourceInfo position, Schema schema) {
    Instant time = ACCESS == null ? null : (Instant) ACCESS.time.get(position);
    if (ACCESS == null || time == null || position.lsn() == null || position.isSnapshot()) {
      return original.apply(position);
    }
    @Nullable Object[] current = {
      time,
      (String) ACCESS.schema.get(position),
      (String) ACCESS.table.get(position),
      (Long) ACCESS.transaction.get(position),
      (Lsn) ACCESS.lastCommit.get(position),
      position.xmin(),
      position.originName(),
      position.originLsn(),
      position.snapshot()
    };
    if (!Arrays.equals(current, inputs)) {
      Struct source = original.apply(position);
      // Debezium's field "sequence" is a string of the form ["LSN of the last commit","LSN of this
      // change"].
      String sequence = source.getString(SourceInfo.SEQUENCE_KEY);
      sequenceStart = sequence.substring(0, sequence.indexOf(',') + 2);
      // Keep a copy of the values, because an SMT may change the returned struct.
      values = ((Object[]) ACCESS.values.get(source)).clone();
      inputs = current;
      return source;
    }
    Struct copy = new CheckedStruct(schema);
    System.arraycopy(values, 0, (Object[]) ACCESS.values.get(copy), 0, values.length);
    long lsn = position.lsn().asLong();
    return copy.put(SourceInfo.LSN_KEY, lsn)
        .put(SourceInfo.SEQUENCE_KEY, sequenceStart + lsn + "\"]");
  }
}
