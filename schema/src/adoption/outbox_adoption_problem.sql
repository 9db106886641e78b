-- Checks the adopted tables of an outbox, which are the application's own tables whose inserts a trigger forwards to that
-- outbox. Returns the code and the message of the first problem that it finds, or NULLs if there is no problem.
-- outbox_find_problem calls this function for the view outbox_status.
CREATE FUNCTION outbox_adoption_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT fault.code, fault.message FROM outbox_home.outbox_adoptions AS adoption, outbox_home.outbox_adoption_fault(adoption) AS fault
  WHERE outbox_table = outbox AND fault.code IS NOT NULL
$function$;

COMMENT ON FUNCTION outbox_adoption_problem(regclass) IS 'Private: part of outbox_status.';
