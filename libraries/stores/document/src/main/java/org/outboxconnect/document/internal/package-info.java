/**
 * What MongoDB, DynamoDB and Firestore share: the stored form, leases, reading, parking and
 * administration.
 */
@NullMarked
package org.outboxconnect.document.internal;

import org.jspecify.annotations.NullMarked;
