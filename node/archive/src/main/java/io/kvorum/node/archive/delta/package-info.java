/// The file format of a delta.
@NullMarked
package io.kvorum.node.archive.delta;

import org.jspecify.annotations.NullMarked;
