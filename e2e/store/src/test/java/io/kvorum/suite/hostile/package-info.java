/// Members under malicious or broken clients.
@NullMarked
package io.kvorum.suite.hostile;

import org.jspecify.annotations.NullMarked;
