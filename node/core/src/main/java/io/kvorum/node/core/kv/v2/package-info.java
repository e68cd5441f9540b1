/// The tree of etcd's API v2. The rest of the state machine uses it only through `V2Store`.
@NullMarked
package io.kvorum.node.core.kv.v2;

import org.jspecify.annotations.NullMarked;
