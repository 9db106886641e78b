package org.outboxconnect.client.consumer;

/** Why a record is in the dead-letter topic. */
public enum DeadLetterReason {

  /** Every attempt failed, the last one with an exception. */
  FAILED,

  /** The last attempt that was left took the process with it. */
  PROCESS_ENDED,

  /** It has no valid ID, its key is not text, or its payload cannot be read. It was not retried. */
  UNREADABLE,

  /** An earlier record of its key was set aside, and {@link KeyPolicy#WAIT} holds. */
  WAITS
}
