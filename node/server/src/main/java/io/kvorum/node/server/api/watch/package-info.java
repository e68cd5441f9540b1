/// Watches: delivers events from the apply stage to clients. Start at `WatchHub`; `CancelReason`
/// lists why a watch may be cancelled.
@NullMarked
package io.kvorum.node.server.api.watch;

import org.jspecify.annotations.NullMarked;
