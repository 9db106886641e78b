// Usage: node place-order-prisma.js ORDER_ID TOTAL
import { PrismaPg } from "@prisma/adapter-pg";
import { PrismaClient } from "@prisma/client";

// sample: write
async function placeOrder(prisma, orderId, total, traceparent) {
  const payload = JSON.stringify({ orderId, total });
  const headers = JSON.stringify({ traceparent });
  await prisma.$transaction(async (tx) => {
    await tx.order.create({ data: { id: orderId, version: 1 } });
    await tx.$executeRaw`SELECT outbox_connect.outbox_write('order', ${orderId}, 'OrderPlaced', ${payload}::jsonb, ${headers}::jsonb)`;
  });
}
// sample: end

const [orderId, total] = process.argv.slice(2);
const adapter = new PrismaPg({ connectionString: process.env.DATABASE_URL });
const prisma = new PrismaClient({ adapter });
try {
  await placeOrder(prisma, orderId, Number(total), process.env.TRACEPARENT);
  console.log(`Placed order ${orderId}`);
} finally {
  await prisma.$disconnect();
}
