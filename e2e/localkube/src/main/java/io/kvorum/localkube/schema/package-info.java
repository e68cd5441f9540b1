/// The schemas of built-in and custom resources, with pruning, defaulting and validation.
@NullMarked
package io.kvorum.localkube.schema;

import org.jspecify.annotations.NullMarked;
