/** The command {@code scan} and its SARIF output. The analysis is in the module {@code scan}. */
@NullMarked
package org.outboxconnect.operations.internal.scan;

import org.jspecify.annotations.NullMarked;
