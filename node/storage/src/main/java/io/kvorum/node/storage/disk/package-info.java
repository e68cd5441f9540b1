/// The space on a member's disk, and the part of it that is kept in reserve.
@NullMarked
package io.kvorum.node.storage.disk;

import org.jspecify.annotations.NullMarked;
