-- Publishes outbox rows again after a transaction has set their published_at to NULL. Each such row gets an entry in the
-- table outbox_unmarked. The entry fires this trigger, whose function outbox_replay_unmarked has the rows published again.
-- The trigger is deferred until the commit, so that the function can handle all rows of the transaction together, in the
-- order of the column "position".
CREATE CONSTRAINT TRIGGER outbox_replay AFTER INSERT ON outbox_home.outbox_unmarked
DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION outbox_home.outbox_replay_unmarked();
