/// The Kubernetes API without HTTP: resource types, validation, and the operations on objects.
@NullMarked
package io.kvorum.localkube.api;

import org.jspecify.annotations.NullMarked;
