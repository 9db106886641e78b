package org.outboxconnect.mongodb.internal;

import static java.util.Objects.requireNonNullElse;

import com.mongodb.MongoCommandException;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.bson.Document;
import org.jspecify.annotations.Nullable;

/**
 * Checks the caller's MongoDB session before a write to the outbox or inbox. The check refuses the
 * write if the session has no active transaction, or if a failover could undo the commit. It also
 * refuses the write if the outbox or inbox is not installed, because MongoDB would then create the
 * collection implicitly, without its indexes. Thread-safe.
 */
public final class TransactionCheck {

  private static final long VALID_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final String HINT =
      "[Hint: add w=majority to the connection string, or set it in the TransactionOptions]";

  private final MongoClient client;
  private final String what;
  private final BooleanSupplier isInstalled;
  private volatile long installedUntilNanos = System.nanoTime();
  private volatile long defaultSafeUntilNanos = System.nanoTime();

  public TransactionCheck(MongoClient client, String what, BooleanSupplier isInstalled) {
    this.client = client;
    this.what = what;
    this.isInstalled = isInstalled;
  }

  public void require(ClientSession session) {
    if (!session.hasActiveTransaction()) {
      throw refusal(
          "the session has no active transaction. [Hint: call it inside session.withTransaction]");
    }
    long now = System.nanoTime();
    WriteConcern concern =
        requireNonNullElse(
            session.getTransactionOptions().getWriteConcern(), WriteConcern.ACKNOWLEDGED);
    if (!concern.isServerDefault()) {
      requireDurable(concern.getWObject(), concern.getJournal());
    } else if (now - defaultSafeUntilNanos >= 0) {
      Document serverDefault = serverDefault();
      requireDurable(serverDefault.get("w"), serverDefault.get("j"));
      defaultSafeUntilNanos = now + VALID_NANOS;
    }
    if (now - installedUntilNanos >= 0) {
      if (!isInstalled.getAsBoolean()) {
        throw refusal(
            "it is not installed. [Hint: check the name, or run outboxctl install, with --inbox for an inbox]");
      }
      installedUntilNanos = now + VALID_NANOS;
    }
  }

  /**
   * Reads the server's default write concern. The default cannot be assumed to be {@code majority}:
   * it is {@code w: 1} in some replica sets with arbiters, and an administrator can change it.
   */
  private Document serverDefault() {
    try {
      return MongoStore.plain(client, "admin")
          .runCommand(new Document("getDefaultRWConcern", 1))
          .get("defaultWriteConcern", new Document());
    } catch (MongoCommandException e) {
      if (!MongoStore.DENIED.contains(e.getErrorCode())) {
        throw e;
      }
      throw refusal(
          "the transaction uses the server's default write concern, which this user cannot read. "
              + HINT);
    }
  }

  private void requireDurable(@Nullable Object acknowledgements, @Nullable Object journal) {
    if (!"majority".equals(acknowledgements) || Objects.equals(journal, false)) {
      throw refusal(
          "the transaction's write concern is not a journaled majority, so a failover could undo its commit. "
              + HINT);
    }
  }

  private IllegalStateException refusal(String reason) {
    return new IllegalStateException("Cannot write to %s: %s".formatted(what, reason));
  }
}
