/// The uses of a channel's `unsafe()`. The package `limits` needs them, and cannot use the parent
/// package, which depends on it.
@NullMarked
package io.kvorum.node.transport.internals.channel;

import org.jspecify.annotations.NullMarked;
