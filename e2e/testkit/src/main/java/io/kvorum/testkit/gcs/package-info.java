/// An emulator of Google Cloud Storage for tests, with credentials and faults: [GcsServer].
@NullMarked
package io.kvorum.testkit.gcs;

import org.jspecify.annotations.NullMarked;
