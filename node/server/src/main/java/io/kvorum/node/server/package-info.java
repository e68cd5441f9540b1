/// The `kvorum node` program: reads the flags, opens the data directory and starts a member.
@NullMarked
package io.kvorum.node.server;

import org.jspecify.annotations.NullMarked;
