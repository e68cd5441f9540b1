/// ctl's use of the client: global flags, failover, watches, and paged reads and batched writes of
/// many keys.
@NullMarked
package io.kvorum.node.ctl.client;

import org.jspecify.annotations.NullMarked;
