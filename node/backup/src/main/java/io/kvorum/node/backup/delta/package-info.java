/// The file format of a delta.
@NullMarked
package io.kvorum.node.backup.delta;

import org.jspecify.annotations.NullMarked;
