-- Runs outbox_replay_unmarked when a transaction commits that has added entries to outbox_unmarked. Those entries name the
-- outbox rows whose published_at the transaction has set to NULL. The trigger is deferred, so that all those rows can be
-- published again together, in the order of the column "position".
CREATE CONSTRAINT TRIGGER outbox_replay AFTER INSERT ON outbox_home.outbox_unmarked
DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION outbox_home.outbox_replay_unmarked();
