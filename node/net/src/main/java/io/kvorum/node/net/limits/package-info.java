/// The limits on which members and the operator must agree.
@NullMarked
package io.kvorum.node.net.limits;

import org.jspecify.annotations.NullMarked;
