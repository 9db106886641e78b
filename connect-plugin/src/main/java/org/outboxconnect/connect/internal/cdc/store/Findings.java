package org.outboxconnect.connect.internal.cdc.store;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The result of the CDC relay's check of the server, the slot and the publication. There is such a
 * result only if the check has found no problem that prevents streaming. An installation is a
 * schema in which the outbox migrations ran.
 *
 * @param installationOfOutbox the installation of each outbox in the publication. The key is the
 *     outbox's name, as {@code schema.table}
 * @param activeInstallations the installations that have a table in the publication
 */
public record Findings(
    Map<String, String> installationOfOutbox,
    Set<String> activeInstallations,
    List<String> heartbeatInstallations,
    List<String> warnings,
    List<String> gaps) {}
