/// The commands that save, inspect and restore snapshot files.
@NullMarked
package io.kvorum.node.ctl.snapshot;

import org.jspecify.annotations.NullMarked;
