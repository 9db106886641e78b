-- Returns a text that changes whenever events may have been added to the table outbox_held. This text is called the
-- "basis". An added event can lie before a bookmark, so a bookmark is ignored once its basis has changed.
--
-- The basis consists of the table's file node, which changes when the table is truncated or rewritten, and the number of
-- events that were ever held. An event that only gets another state keeps its commit time, and so cannot
-- move before a bookmark.
CREATE FUNCTION outbox_held_basis() RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(pg_relation_filenode($name$outbox_home.outbox_held$name$), ' ', (SELECT sum(added) FROM outbox_home.outbox_held_slots))
$function$;

COMMENT ON FUNCTION outbox_held_basis() IS 'Private: the basis of the bookmarks in outbox_held.';
