package org.outboxconnect.client.consumer;

/** Why a record is in the dead-letter topic. */
public enum DeadLetterReason {

  /** Every attempt to apply the record failed, and the last attempt ended with an exception. */
  FAILED,

  /** The process crashed during the last attempt. */
  PROCESS_ENDED,

  /** The record has no valid ID, or its payload cannot be read. It was not retried. */
  UNREADABLE,

  /**
   * An earlier record with the same key was dead-lettered, and the policy is {@link
   * KeyPolicy#WAIT}.
   */
  WAITS,

  /**
   * The record has the event ID of a record with another key or event type. Only releases up to
   * 0.10.0 have written such dead letters. A redrive applies each once.
   */
  REUSED_ID
}
