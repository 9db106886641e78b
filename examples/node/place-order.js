// Usage: node place-order.js ORDER_ID TOTAL
import pg from "pg";

// sample: write
async function placeOrder(pool, orderId, total, traceparent) {
  const client = await pool.connect(); // one connection for the whole transaction
  try {
    await client.query("BEGIN");
    await client.query("INSERT INTO orders (id, version) VALUES ($1, 1)", [orderId]);
    await client.query("SELECT outbox_connect.outbox_write($1, $2, $3, $4, $5)", [
      "order",
      orderId,
      "OrderPlaced",
      JSON.stringify({ orderId, total }),
      JSON.stringify({ traceparent }),
    ]);
    await client.query("COMMIT"); // the order and its event, or neither
  } catch (error) {
    await client.query("ROLLBACK");
    throw error;
  } finally {
    client.release();
  }
}
// sample: end

const [orderId, total] = process.argv.slice(2);
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
try {
  await placeOrder(pool, orderId, Number(total), process.env.TRACEPARENT);
  console.log(`Placed order ${orderId}`);
} finally {
  await pool.end();
}
