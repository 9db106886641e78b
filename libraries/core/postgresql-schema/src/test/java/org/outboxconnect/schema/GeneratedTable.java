package org.outboxconnect.schema;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** An outbox table with random traits, its writer's statements, and its owner's answers. */
final class GeneratedTable {

  /** How the previous relay tells the rows that it has sent. */
  enum Progress {
    TIME("published_at timestamptz", "published_at IS NULL", "published_at = now()", null),
    FLAG("processed boolean NOT NULL DEFAULT false", "NOT processed", "processed = true", null),
    ALWAYS_SET(
        "published_at timestamptz NOT NULL DEFAULT now(), done boolean NOT NULL DEFAULT false",
        "NOT done",
        "done = true",
        null),
    STATE(
        "status text NOT NULL DEFAULT 'NEW'",
        "status = 'NEW'",
        "status = 'SENT'",
        "status = 'CANCELLED'"),
    ENUM_AND_TIME(
        "status app.status NOT NULL DEFAULT 'NEW', published_at timestamp",
        "status = 'NEW'",
        "status = 'SENT', published_at = now()",
        "status = 'CANCELLED'"),
    CHECKED_STATE(
        "status text NOT NULL DEFAULT 'NEW', published_at timestamptz, CHECK ((published_at IS NULL) = (status <> 'SENT'))",
        "status = 'NEW'",
        "status = 'SENT', published_at = now()",
        "status = 'CANCELLED'"),
    CANCEL_TIME(
        "sent_at timestamptz, withdrawn timestamptz",
        "sent_at IS NULL AND withdrawn IS NULL",
        "sent_at = now()",
        "withdrawn = now()");

    final String columns;
    final String waiting;
    final String send;
    final String cancel;

    Progress(String columns, String waiting, String send, String cancel) {
      this.columns = columns;
      this.waiting = waiting;
      this.send = send;
      this.cancel = cancel;
    }
  }

  /** A further rule or habit. */
  enum Trait {
    NONE,
    PARTITIONED,
    UPSERT,
    IDEMPOTENCY_KEY,
    APPEND_ONLY,
    TOUCH_TRIGGER,
    ROW_SECURITY,
    REPLICA_ROLE,
    DELETING_WRITER,
    NOT_VALID_CHECK,
    SCHEDULE,
    REUSED_IDS
  }

  private static final List<String> IDS =
      List.of(
          "bigserial",
          "bigint GENERATED ALWAYS AS IDENTITY",
          "uuid DEFAULT gen_random_uuid()",
          "text DEFAULT md5(random()::text)");

  final Progress progress;
  final Trait trait;
  private final String id;
  private final String payload;
  private final boolean hasSequence;

  GeneratedTable(Random random) {
    progress = pick(random, List.of(Progress.values()));
    trait = pick(random, List.of(Trait.values()));
    id = trait == Trait.REUSED_IDS ? "int DEFAULT 1" : pick(random, IDS);
    payload = pick(random, List.of("jsonb", "json", "text"));
    hasSequence = random.nextInt(3) == 0;
  }

  private static <T> T pick(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private boolean hasStatus() {
    return progress.waiting.startsWith("status");
  }

  List<String> create() {
    boolean isPartitioned = trait == Trait.PARTITIONED;
    List<String> columns = new ArrayList<>();
    columns.add("id " + id + " NOT NULL");
    columns.add(
        "aggregate_type text NOT NULL, aggregate_id text NOT NULL, event_type text NOT NULL");
    columns.add("payload " + payload + " NOT NULL");
    // With a sequence, the times are as misleading as those of overlapping transactions.
    columns.add(
        hasSequence
            ? "created_at timestamptz NOT NULL DEFAULT now() - random() * interval '1 hour', seq bigserial"
            : "created_at timestamptz NOT NULL DEFAULT clock_timestamp()");
    columns.add(progress.columns);
    if (trait != Trait.REUSED_IDS) {
      columns.add(isPartitioned && hasStatus() ? "PRIMARY KEY (id, status)" : "PRIMARY KEY (id)");
    }
    String partitioning = hasStatus() ? "LIST (status)" : "HASH (id)";
    List<String> statements = new ArrayList<>();
    statements.add("CREATE TYPE app.status AS ENUM ('NEW', 'SENT', 'CANCELLED')");
    statements.add(
        "CREATE TABLE app.events (%s)%s"
            .formatted(
                String.join(", ", columns), isPartitioned ? " PARTITION BY " + partitioning : ""));
    if (isPartitioned) {
      statements.add(
          "CREATE TABLE app.one PARTITION OF app.events FOR VALUES "
              + (hasStatus() ? "IN ('NEW')" : "WITH (MODULUS 2, REMAINDER 0)"));
      statements.add(
          "CREATE TABLE app.two PARTITION OF app.events "
              + (hasStatus() ? "DEFAULT" : "FOR VALUES WITH (MODULUS 2, REMAINDER 1)"));
    } else if (trait == Trait.UPSERT) {
      statements.add("CREATE UNIQUE INDEX ON app.events (aggregate_id) WHERE " + progress.waiting);
    }
    return statements;
  }

  /** The rules that would be in the way of loading history. */
  String restrict() {
    String function =
        "CREATE FUNCTION app.f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN %s; END$$;";
    String trigger =
        "CREATE TRIGGER t BEFORE UPDATE ON app.events FOR EACH ROW EXECUTE FUNCTION app.f()";
    return switch (trait) {
      case IDEMPOTENCY_KEY ->
          "ALTER TABLE app.events ADD request text DEFAULT md5(random()::text) UNIQUE";
      case APPEND_ONLY -> function.formatted("RAISE 'append only'") + trigger;
      case TOUCH_TRIGGER ->
          "ALTER TABLE app.events ADD updated_at timestamptz;"
              + function.formatted("NEW.updated_at := now(); RETURN NEW")
              + trigger;
      case ROW_SECURITY ->
          "ALTER TABLE app.events ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON app.events USING (%s)"
              .formatted(progress.waiting);
      case NOT_VALID_CHECK ->
          "ALTER TABLE app.events ADD CHECK (payload::text::int > 25) NOT VALID";
      case SCHEDULE -> "ALTER TABLE app.events ADD available_at timestamptz NOT NULL DEFAULT now()";
      default -> "SELECT 1";
    };
  }

  String write(String aggregate, int number) {
    return "INSERT INTO app.events (aggregate_type, aggregate_id, event_type, payload) VALUES ('order', '%s', 'Placed', '%d')%s"
        .formatted(
            aggregate,
            number,
            trait == Trait.UPSERT
                ? " ON CONFLICT (aggregate_id) WHERE %s DO UPDATE SET payload = excluded.payload"
                    .formatted(progress.waiting)
                : "");
  }

  /** The arguments that a hint asks for, as the owner of this table would give them. */
  List<String> answers(String hint) {
    return Stream.of(
            "waiting => $$" + progress.waiting + "$$",
            "order_by => 'seq'",
            "send_updates => " + (trait == Trait.UPSERT),
            "send_early => true",
            "send_unpublished => true")
        .filter(answer -> hint.contains(answer.substring(0, answer.indexOf('>'))))
        .toList();
  }

  @Override
  public String toString() {
    return "%s, %s, id %s, %s%s"
        .formatted(progress, trait, id, payload, hasSequence ? ", seq" : "");
  }
}
