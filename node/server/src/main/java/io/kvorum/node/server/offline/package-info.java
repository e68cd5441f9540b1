/// The commands of `kvorum node` that work on a data directory without running a member:
/// `restore-snapshot`, `inspect`, `save-snapshot` and `suspend`.
@NullMarked
package io.kvorum.node.server.offline;

import org.jspecify.annotations.NullMarked;
