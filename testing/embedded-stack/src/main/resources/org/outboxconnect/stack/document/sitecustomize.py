"""Python loads this into moto_server.

For a rollback, moto copies each table of a transaction with all its items and stream records, so
writing n events takes time in n squared. Here the copy shares what the transaction cannot modify:
a Put or Delete replaces an item, and only an Update changes one in place.
"""
import copy
import types

from moto.dynamodb import models

transact = models.DynamoDBBackend.transact_write_items


def transact_with_small_backup(backend, transact_items):
    updated = [value for action in transact_items for value in action.get("Update", {}).get("Key", {}).values()]

    def backup(original):
        shared = []
        if isinstance(original, models.Table):
            for item in original.all_items():
                if item.hash_key.to_json() not in updated:
                    shared += [item, item.hash_key, item.range_key]
            shared += original.stream_shard.items if original.stream_shard else []
        return copy.deepcopy(original, {id(part): part for part in shared})

    models.copy = types.SimpleNamespace(deepcopy=backup)  # MotoServer passes one request at a time
    try:
        return transact(backend, transact_items)
    finally:
        models.copy = copy


models.DynamoDBBackend.transact_write_items = transact_with_small_backup
