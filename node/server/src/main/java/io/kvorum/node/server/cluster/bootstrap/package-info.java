/// Start-up: whether the member forms, joins or resumes a cluster.
@NullMarked
package io.kvorum.node.server.cluster.bootstrap;

import org.jspecify.annotations.NullMarked;
