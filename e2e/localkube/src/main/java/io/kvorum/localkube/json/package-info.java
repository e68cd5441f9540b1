/// Reads and builds JSON and YAML trees.
@NullMarked
package io.kvorum.localkube.json;

import org.jspecify.annotations.NullMarked;
