/// An emulator of Azure Blob Storage for tests, with faults: [AzureServer].
@NullMarked
package io.kvorum.testkit.azure;

import org.jspecify.annotations.NullMarked;
