/// A member's data directory: its layout, lock and identity, the state in it, and the ways in which
/// it fails.
@NullMarked
package io.kvorum.node.datadir;

import org.jspecify.annotations.NullMarked;
