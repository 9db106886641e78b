/** The demo's shop in MongoDB, DynamoDB and Firestore. */
@NullMarked
package org.outboxconnect.documentdemo;

import org.jspecify.annotations.NullMarked;
