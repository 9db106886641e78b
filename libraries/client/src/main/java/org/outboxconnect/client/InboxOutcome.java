package org.outboxconnect.client;

/** The result of {@link Inbox#record}, which says whether the message is new or a duplicate. */
public enum InboxOutcome {

  /** This consumer had not recorded the message: apply it in the same transaction. */
  FIRST_TIME,

  /**
   * This consumer has recorded the message before, either in a committed transaction or earlier in
   * the current one. Skip the message.
   */
  DUPLICATE
}
