/// Reports on a cluster: its status, as a pure function of the observation and the step, and its
/// metrics. [StatusBuilder] is the entry point.
@NullMarked
package io.kvorum.operator.cluster.status;

import org.jspecify.annotations.NullMarked;
