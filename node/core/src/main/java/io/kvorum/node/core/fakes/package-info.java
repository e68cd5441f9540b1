/// In-memory fakes of the disk and the key-value store, for tests, benchmarks and the simulator.
/// They lose unsynced writes in a crash, as real storage does.
///
/// This package is not in the production jar. It is packaged separately, with the classifier
/// `fakes`.
@NullMarked
package io.kvorum.node.core.fakes;

import org.jspecify.annotations.NullMarked;
