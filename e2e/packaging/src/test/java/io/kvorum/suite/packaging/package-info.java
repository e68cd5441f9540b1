/// The Debian package, the container images and the release checks.
@NullMarked
package io.kvorum.suite.packaging;

import org.jspecify.annotations.NullMarked;
