/**
 * Checks connector files offline for settings that are known to lose, reorder or block events.
 *
 * <p>The check keeps its own lists of valid keys, because Connect ignores unknown keys, and
 * Debezium's ConfigDef omits some valid keys. The check does not contact the database, so it cannot
 * see which tables the publication contains. It therefore also rejects settings that the right
 * publication would make harmless.
 */
@NullMarked
package org.outboxconnect.operations.config;

import org.jspecify.annotations.NullMarked;
