/// The console in a real browser.
@NullMarked
package io.kvorum.suite.console;

import org.jspecify.annotations.NullMarked;
