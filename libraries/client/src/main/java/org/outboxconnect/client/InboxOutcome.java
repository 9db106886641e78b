package org.outboxconnect.client;

/** The result of {@link Inbox#record}, which says whether the message is new or a duplicate. */
public enum InboxOutcome {

  /** This consumer had not recorded the message: apply it in the same transaction. */
  FIRST_TIME,

  /**
   * This consumer has recorded the message before, and that inbox row was committed. Skip the
   * message.
   */
  DUPLICATE
}
