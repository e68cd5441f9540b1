/// [MemberConfig]: a member's validated settings and its identity. The flags are declared in
/// `io.kvorum.node.config`.
@NullMarked
package io.kvorum.node.server.config;

import org.jspecify.annotations.NullMarked;
