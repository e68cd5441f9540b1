/// The service through which the agents of a live migration change a standby.
@NullMarked
package io.kvorum.node.server.api.standby;

import org.jspecify.annotations.NullMarked;
