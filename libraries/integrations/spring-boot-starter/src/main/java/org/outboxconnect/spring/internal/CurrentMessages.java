package org.outboxconnect.spring.internal;

import static java.util.Objects.requireNonNullElse;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.MessageHandler;

/**
 * Holds the messages that listeners have been given in this thread's inbox transaction. An inbox
 * transaction is the transaction that records consumed messages in the inbox and applies them. The
 * messages remain available until that transaction's callbacks, such as {@code afterCommit}, have
 * also run.
 */
public final class CurrentMessages {

  private static final ThreadLocal<@Nullable List<InboxMessage>> MESSAGES = new ThreadLocal<>();

  private CurrentMessages() {}

  /**
   * Runs a transaction, including its commit, with a new, empty list of current messages. The
   * handlers that {@link #adding} has wrapped fill that list.
   */
  public static <T> T collect(Callable<T> transaction) throws Exception {
    List<InboxMessage> outer = MESSAGES.get();
    MESSAGES.set(new ArrayList<>());
    try {
      return transaction.call();
    } finally {
      MESSAGES.set(outer);
    }
  }

  /** Wraps a handler so that each message is added to the current messages before it is handled. */
  public static MessageHandler adding(MessageHandler handler) {
    return (connection, message) -> {
      List<InboxMessage> messages = MESSAGES.get();
      if (messages != null) {
        messages.add(message);
      }
      handler.handle(connection, message);
    };
  }

  /** Returns the messages of this thread's inbox transaction; empty outside such a transaction. */
  public static List<InboxMessage> get() {
    return requireNonNullElse(MESSAGES.get(), List.of());
  }
}
