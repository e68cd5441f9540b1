/// Reads and builds JSON trees.
@NullMarked
package io.kvorum.localkube.json;

import org.jspecify.annotations.NullMarked;
