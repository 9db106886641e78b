-- Returns the SQL condition for the waiting rows of an adopted table (see outbox_adopt). Before the adoption, another
-- program published the table's rows. That program is called the previous relay, and a row is "waiting" if the previous
-- relay would send it. The functions that generate an adoption's queries and its trigger use this condition.
--
-- If the user has given the argument "waiting" to outbox_adopt, that argument is the condition. Otherwise the condition
-- uses the column in which the table records that a row is published: a row is waiting if that column is not set. If the
-- table has no such column, every row is waiting.
CREATE FUNCTION outbox_template_waiting(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('(%s) IS TRUE', coalesce(adoption.waiting, (outbox_home.outbox_template_marker(adoption)).unpublished))
$function$;

COMMENT ON FUNCTION outbox_template_waiting(outbox_adoptions) IS
  'Private: the condition for rows that the previous relay would send.';
