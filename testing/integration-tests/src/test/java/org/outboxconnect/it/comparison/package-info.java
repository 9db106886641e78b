/**
 * Our CDC connector and plain Debezium relay the same transactions through the same faults. The
 * results are the table in {@code docs/comparison.md}.
 */
package org.outboxconnect.it.comparison;
