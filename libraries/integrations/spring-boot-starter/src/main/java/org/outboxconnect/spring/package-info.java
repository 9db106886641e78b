/** The Spring Boot API of Outbox Connect. */
@NullMarked
package org.outboxconnect.spring;

import org.jspecify.annotations.NullMarked;
