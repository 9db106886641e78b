package org.outboxconnect.storecontract;

/**
 * The cases of {@link StoreContract} that also depend on the host: how it sends, reports refusals,
 * and replaces a lost session. Extend it to test a second host with a store that passes the whole
 * contract.
 */
public abstract class HostContract extends StoreContract {

  /** For subclasses. */
  protected HostContract() {}

  // These depend only on the store and the engine. JUnit does not run an override without @Test.

  @Override
  final void should_publish_a_late_commit_and_never_a_rollback() {}

  @Override
  final void should_hold_an_aggregate_behind_an_invalid_event_until_that_is_discarded() {}

  @Override
  protected final void
      should_poll_at_the_same_cost_with_100_times_as_many_held_events_and_release_them_in_order() {}

  @Override
  final void should_keep_order_when_ownership_is_lost_while_events_are_held_and_released() {}

  @Override
  final void should_replay_and_clean_up_only_what_is_published_and_report_what_waits() {}
}
