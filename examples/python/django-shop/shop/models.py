import json

from django.db import connection, models, transaction


class Order(models.Model):
    id = models.CharField(primary_key=True, max_length=40)
    version = models.BigIntegerField(default=1)

    class Meta:
        db_table = "orders"


# sample: write
@transaction.atomic
def place_order(order_id, total):
    Order.objects.create(id=order_id)
    with connection.cursor() as cursor:
        cursor.execute(
            "SELECT outbox_connect.outbox_write('order', %s, 'OrderPlaced', %s::jsonb)",
            [order_id, json.dumps({"total": total})],
        )
# sample: end
