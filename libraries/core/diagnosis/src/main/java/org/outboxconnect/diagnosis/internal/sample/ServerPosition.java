package org.outboxconnect.diagnosis.internal.sample;

/**
 * A server's position in its WAL.
 *
 * @param standby whether the server is in recovery
 * @param head the end of the server's WAL. The WAL that a slot retains is measured up to this LSN.
 * @param decodable the LSN up to which decoding is possible; it excludes WAL that a standby has
 *     received but not replayed
 */
public record ServerPosition(boolean standby, Lsn head, Lsn decodable) {}
