CREATE CONSTRAINT TRIGGER outbox_replay AFTER INSERT ON outbox_home.outbox_unmarked
DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION outbox_home.outbox_replay_unmarked();
