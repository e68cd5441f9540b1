/// Operations on files that the JDK lacks.
@NullMarked
package io.kvorum.node.net.files;

import org.jspecify.annotations.NullMarked;
