/** The whole pipeline in Testcontainers. */
@NullMarked
package org.outboxconnect.test.containers;

import org.jspecify.annotations.NullMarked;
