/**
 * Runs the test classes of all modules after one build. Maven would finish a module's integration
 * tests before it builds the modules that depend on it, and so leave cores idle.
 */
@NullMarked
package org.outboxconnect.queue;

import org.jspecify.annotations.NullMarked;
