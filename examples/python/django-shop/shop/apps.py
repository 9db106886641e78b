# sample: install
from pathlib import Path

from django.apps import AppConfig
from django.conf import settings
from django.core import mail
from django.db import connections, transaction
from django.db.models.signals import pre_migrate

SCHEMA = "outbox_connect"  # the one that outboxctl install has printed


def install_outbox_for_tests(using, **kwargs):
    connection = connections[using]
    is_test_run = hasattr(mail, "outbox")  # only test runners add this list of emails
    if not is_test_run or connection.vendor != "postgresql":
        return
    with transaction.atomic(using), connection.cursor() as cursor:
        cursor.execute(f"CREATE SCHEMA IF NOT EXISTS {SCHEMA}; SET LOCAL search_path = {SCHEMA}")
        cursor.execute("SELECT to_regclass('outbox_registry')")
        if cursor.fetchone()[0]:  # kept by --keepdb
            return
        for part in ("outbox", "inbox"):
            files = Path(settings.OUTBOX_MIGRATIONS, part).glob("V*__*.sql")
            for file in sorted(files, key=lambda each: int(each.name[1:].split("__")[0])):
                cursor.execute(file.read_text(encoding="utf-8"))
        cursor.execute("SELECT outbox_set_relay('polling')")  # events stay in the table


class ShopConfig(AppConfig):
    name = "shop"

    def ready(self):
        pre_migrate.connect(install_outbox_for_tests, sender=self)
# sample: end
