/// Stores objects with their resource versions and recent changes, in memory and in a journal.
@NullMarked
package io.kvorum.localkube.store;

import org.jspecify.annotations.NullMarked;
