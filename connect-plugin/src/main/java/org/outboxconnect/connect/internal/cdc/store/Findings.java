package org.outboxconnect.connect.internal.cdc.store;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a check of the database has found, if nothing prevents streaming. An installation is a
 * schema in which the outbox migrations ran.
 *
 * @param installationOfOutbox the installation of each outbox in the publication, by schema.table
 * @param activeInstallations the installations that have a table in the publication
 */
public record Findings(
    Map<String, String> installationOfOutbox,
    Set<String> activeInstallations,
    List<String> heartbeatInstallations,
    List<String> warnings,
    List<String> gaps) {}
