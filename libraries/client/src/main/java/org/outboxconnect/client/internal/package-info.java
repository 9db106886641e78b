/** Not API. These types are public only so that this module's packages can share them. */
@NullMarked
package org.outboxconnect.client.internal;

import org.jspecify.annotations.NullMarked;
