/// Finds keys of API v2 that a copy of a store would leave behind.
@NullMarked
package io.kvorum.node.agent.v2;

import org.jspecify.annotations.NullMarked;
