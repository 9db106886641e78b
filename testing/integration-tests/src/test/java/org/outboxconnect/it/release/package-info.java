/** The files that scripts/release builds, used as the manual says. */
package org.outboxconnect.it.release;
