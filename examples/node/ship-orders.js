// Usage: node ship-orders.js
import { Consumer, stringDeserializers } from "@platformatic/kafka";
import pg from "pg";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const bootstrapBrokers = process.env.BOOTSTRAP_SERVERS.split(",");

// sample: consume
const name = "node-shipping";

async function ship({ key: orderId, headers }) {
  const eventId = headers.get("eventId");
  const client = await pool.connect();
  try {
    await client.query("BEGIN");
    const { rows } = await client.query("SELECT outbox_connect.inbox_first_record($1, $2, $3, $4, $5) AS first", [
      name,
      eventId,
      orderId,
      headers.get("eventType"),
      headers.get("outboxReplayFor"),
    ]);
    if (rows[0].first) {
      await client.query("INSERT INTO shipments (event_id, order_id) VALUES ($1, $2)", [eventId, orderId]);
    }
    await client.query("COMMIT");
    console.log(rows[0].first ? "Shipped" : "Duplicate", orderId, headers.get("traceparent") ?? "");
  } catch (error) {
    await client.query("ROLLBACK");
    throw error; // the offset is not committed, so the record arrives again
  } finally {
    client.release();
  }
}
// sample: end

const consumer = new Consumer({ groupId: name, clientId: name, bootstrapBrokers, deserializers: stringDeserializers });
try {
  const messages = await consumer.consume({
    topics: ["order.events"],
    mode: "committed",
    fallbackMode: "earliest",
    autocommit: false,
  });
  for (const signal of ["SIGINT", "SIGTERM"]) {
    process.once(signal, () => messages.close());
  }
  for await (const message of messages) {
    await ship(message);
    await message.commit();
  }
} finally {
  await consumer.close(true);
  await pool.end();
}
