/// Start-up: the data directory, the member's identity, and whether it forms, joins or resumes a
/// cluster.
@NullMarked
package io.kvorum.node.server.bootstrap;

import org.jspecify.annotations.NullMarked;
