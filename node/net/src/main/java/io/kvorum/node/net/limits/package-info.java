/// The limits on which members and the operator must agree, and the limits of a process.
@NullMarked
package io.kvorum.node.net.limits;

import org.jspecify.annotations.NullMarked;
