/** Public only so that the packages of this module share it; no promise to anybody else. */
@NullMarked
package org.outboxconnect.client.internal;

import org.jspecify.annotations.NullMarked;
