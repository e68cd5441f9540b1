/// A malicious client that sends malformed and abusive traffic.
@NullMarked
package io.kvorum.testkit.hostile;

import org.jspecify.annotations.NullMarked;
