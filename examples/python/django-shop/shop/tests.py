from django.db import connection, transaction
from django.test import TestCase

from shop.models import place_order


# sample: test
def event_types(order_id):
    with connection.cursor() as cursor:
        cursor.execute("SELECT event_type FROM outbox_connect.outbox WHERE aggregate_id = %s ORDER BY position", [order_id])
        return [row[0] for row in cursor.fetchall()]


class OrderTest(TestCase):
    def test_writes_its_event(self):
        place_order("o-42", 12.5)
        self.assertEqual(event_types("o-42"), ["OrderPlaced"])
    # sample: end

    def test_discards_its_event_with_a_rollback(self):
        with transaction.atomic():
            place_order("o-43", 12.5)
            transaction.set_rollback(True)
        self.assertEqual(event_types("o-43"), [])
