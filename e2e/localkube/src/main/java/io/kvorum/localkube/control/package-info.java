/// The built-in controllers: Deployments, endpoints, nodes, namespaces, garbage collection.
@NullMarked
package io.kvorum.localkube.control;

import org.jspecify.annotations.NullMarked;
