/// Checks that read the code of all modules: style, layers, Error Prone and NullAway.
@NullMarked
package io.kvorum.checks;

import org.jspecify.annotations.NullMarked;
