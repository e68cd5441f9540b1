/// Start-up: the data directory, the member's identity, and whether it forms, joins or resumes a
/// cluster.
@NullMarked
package io.kvorum.node.server.cluster.bootstrap;

import org.jspecify.annotations.NullMarked;
