/// Brings certificates from their source to the members, so that members trust each other all
/// along.
@NullMarked
package io.kvorum.operator.tls;

import org.jspecify.annotations.NullMarked;
