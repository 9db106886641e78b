-- Calls inbox_claim for the inbox of this function's schema, as inbox_record_local calls inbox_record.
CREATE FUNCTION inbox_claim_local(consumer text, message_ids uuid[], own_ids uuid[], key_hashes bigint[], type_hashes bigint[])
RETURNS uuid[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
BEGIN
  RETURN inbox_claim(consumer, message_ids, own_ids, key_hashes, type_hashes);
END
$function$;

COMMENT ON FUNCTION inbox_claim_local(text, uuid[], uuid[], bigint[], bigint[]) IS
  'Private: Like inbox_claim, but always uses the inbox in the schema of this function.';
