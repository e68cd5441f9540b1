/// The Kubernetes REST API: routes requests, checks access, and encodes the responses.
@NullMarked
package io.kvorum.localkube.apiserver;

import org.jspecify.annotations.NullMarked;
