/// The rules for disk space.
@NullMarked
package io.kvorum.node.core.disk;

import org.jspecify.annotations.NullMarked;
