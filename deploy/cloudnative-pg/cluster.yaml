# A database for the CDC relay, for CloudNativePG 1.27 or later. See docs/guides/deployment.md.
# The outbox's roles are named after the database: if you rename "shop", rename them too.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: shop-db
spec:
  instances: 3
  # Slot synchronization needs PostgreSQL 17 or later.
  imageName: ghcr.io/cloudnative-pg/postgresql:19-standard-trixie
  storage:
    size: 50Gi
  # Creates the Secret shop-db-superuser, for "outboxctl install".
  enableSuperuserAccess: true
  bootstrap:
    initdb:
      database: shop
      owner: orders
      secret: {name: db-orders}
      # The roles of inRoles must exist. "outboxctl install" grants them their privileges later.
      postInitSQL:
        - CREATE ROLE outbox_writer_shop
        - CREATE ROLE outbox_housekeeper_shop
        - CREATE ROLE outbox_monitor_shop
  managed:
    # The operator revokes every membership that inRoles omits, including one from "outboxctl install --writer".
    # The connector's role is not listed, because "outboxctl install" manages it.
    roles:
      - name: orders
        login: true
        passwordSecret: {name: db-orders}
        inRoles: [outbox_writer_shop]
      - name: orders_cleanup
        login: true
        passwordSecret: {name: db-cleanup}
        inRoles: [outbox_housekeeper_shop]
      - name: orders_monitor
        login: true
        passwordSecret: {name: db-monitor}
        inRoles: [pg_monitor, outbox_monitor_shop]
  replicationSlots:
    highAvailability:
      enabled: true
      # Lists the standbys in synchronized_standby_slots, so events wait while one of them is down.
      synchronizeLogicalDecoding: true
  postgresql:
    # Without a synchronous standby, a failover can undo acknowledged commits.
    synchronous: {method: any, number: 1}
    parameters:
      wal_level: logical
      hot_standby_feedback: "on"
      sync_replication_slots: "on"
      # Keep it below the free space of the volume. The chart drops a stalled slot at a quarter of it.
      max_slot_wal_keep_size: 20GB
