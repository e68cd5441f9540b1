/// The rule for managed users, on which the operator and its restore Jobs must agree.
@NullMarked
package io.kvorum.node.net.users;

import org.jspecify.annotations.NullMarked;
