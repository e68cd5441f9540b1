/// Keeps a member within its quota and its disk: compaction under pressure, the pace of writes, and
/// the alarm NOSPACE.
@NullMarked
package io.kvorum.node.server.pipeline.space;

import org.jspecify.annotations.NullMarked;
