"""Usage: python3 ship_orders.py"""

import contextlib
import os

import psycopg
from confluent_kafka import Consumer, KafkaException

# sample: consume
NAME = "python-shipping"


def ship_orders(connection, bootstrap_servers):
    settings = {
        "bootstrap.servers": bootstrap_servers,
        "group.id": NAME,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
    with contextlib.closing(Consumer(settings)) as consumer:
        consumer.subscribe(["order.events"])
        while True:
            record = consumer.poll(1)
            if record is None:
                continue
            if record.error():
                raise KafkaException(record.error())
            ship(connection, record)
            consumer.commit(record)  # only after the database has committed


def ship(connection, record):
    headers = {name: value.decode(errors="replace") for name, value in record.headers() if value is not None}
    event_id = headers["eventId"]
    order_id = record.key().decode()
    with connection.transaction():
        (first,) = connection.execute(
            "SELECT outbox_connect.inbox_first_record(%s, %s, %s, %s, %s)",
            [NAME, event_id, order_id, headers.get("eventType"), headers.get("outboxReplayFor")],
        ).fetchone()
        if first:
            connection.execute("INSERT INTO shipments (event_id, order_id) VALUES (%s, %s)", [event_id, order_id])
    print("Shipped" if first else "Duplicate", order_id, headers.get("traceparent", ""), flush=True)
# sample: end


if __name__ == "__main__":
    with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as database:
        with contextlib.suppress(KeyboardInterrupt):
            ship_orders(database, os.environ["BOOTSTRAP_SERVERS"])
