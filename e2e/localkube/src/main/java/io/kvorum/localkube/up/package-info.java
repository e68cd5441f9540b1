/// `./kvorum up` and `./kvorum down`.
@NullMarked
package io.kvorum.localkube.up;

import org.jspecify.annotations.NullMarked;
