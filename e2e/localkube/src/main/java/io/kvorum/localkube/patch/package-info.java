/// JSON patch, merge patch, strategic merge patch, and server-side apply.
@NullMarked
package io.kvorum.localkube.patch;

import org.jspecify.annotations.NullMarked;
