/// A member's client ports and its HTTP endpoints: health, metrics and version.
@NullMarked
package io.kvorum.node.server.listener;

import org.jspecify.annotations.NullMarked;
