/// What a member runs with, once the flags are read and its identity is decided.
@NullMarked
package io.kvorum.node.server.config;

import org.jspecify.annotations.NullMarked;
