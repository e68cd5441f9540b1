/// The replicated key-value state machine.
///
/// Each package depends only on those listed before it:
///
/// - `model`: commands, queries, outcomes and the values in them
/// - `codec`: the binary encoding of commands
/// - `store`: the storage interface and the row formats
/// - `auth`: users, roles and permission checks
/// - `v2`: the tree of API v2
/// - `read`: read views, ranges and history
/// - `apply`: applies committed entries; start at `KvStateMachine`
@NullMarked
package io.kvorum.node.core.kv;

import org.jspecify.annotations.NullMarked;
