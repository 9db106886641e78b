/**
 * Observes the Connect worker and the task's producer in ways that Connect's API does not promise:
 * through MBeans, stack frames, threads and class loaders. Check this package against each new
 * version of Kafka. ArchUnit keeps these techniques out of the plugin's other packages. Not public
 * API.
 *
 * <p>docs/development/rationale.md#what-does-the-task-infer-about-connect lists each inference with
 * its test.
 */
@NullMarked
package org.outboxconnect.connect.internal.delivery.worker;

import org.jspecify.annotations.NullMarked;
