-- The login roles of the monitor and the example service. The postgres image runs this file once,
-- when it creates the database.

-- "outboxctl install" runs later, and grants these two roles their privileges.
CREATE ROLE outbox_monitor;
CREATE ROLE outbox_housekeeper;

CREATE ROLE monitor LOGIN PASSWORD 'monitor' IN ROLE pg_monitor, outbox_monitor;

-- The service creates its tables in its own schema.
CREATE ROLE orders LOGIN PASSWORD 'orders' IN ROLE outbox_housekeeper;
CREATE SCHEMA AUTHORIZATION orders;

-- "outboxctl install" puts the outbox into this schema, and the service adds its inbox there.
CREATE SCHEMA outbox_connect;
GRANT USAGE, CREATE ON SCHEMA outbox_connect TO orders;
ALTER ROLE postgres SET search_path = outbox_connect, public;
