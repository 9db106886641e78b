// Usage: node ship-orders.js
import { Kafka, logLevel } from "kafkajs";
import pg from "pg";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const kafka = new Kafka({ brokers: process.env.BOOTSTRAP_SERVERS.split(","), logLevel: logLevel.ERROR });

// sample: consume
const name = "node-shipping";

async function ship({ message }) {
  const eventId = message.headers.eventId.toString();
  const orderId = message.key.toString();
  const client = await pool.connect();
  try {
    await client.query("BEGIN");
    const { rows } = await client.query("SELECT outbox_connect.inbox_first_time($1, $2) AS first", [name, eventId]);
    if (rows[0].first) {
      await client.query("INSERT INTO shipments (event_id, order_id) VALUES ($1, $2)", [eventId, orderId]);
    }
    await client.query("COMMIT");
    console.log(rows[0].first ? "Shipped" : "Duplicate", orderId, String(message.headers.traceparent ?? ""));
  } catch (error) {
    await client.query("ROLLBACK");
    throw error; // the offset is not committed, so the record arrives again
  } finally {
    client.release();
  }
}

const consumer = kafka.consumer({ groupId: name });
await consumer.connect();
await consumer.subscribe({ topic: "order.events", fromBeginning: true });
await consumer.run({ eachMessage: ship }); // commits an offset only after ship has returned
// sample: end

for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => consumer.disconnect().finally(() => pool.end()));
}
