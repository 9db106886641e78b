/** Supports tests of Spring Boot applications that use the starter. */
@NullMarked
package org.outboxconnect.test.spring;

import org.jspecify.annotations.NullMarked;
