/// A small client of the Kubernetes API that works with JSON trees.
@NullMarked
package io.kvorum.localkube.api;

import org.jspecify.annotations.NullMarked;
