/// Compares the programs of the last release with today's, and finds what would break a user's
/// script, unit file or dashboard.
@NullMarked
package io.kvorum.suite.breaks;

import org.jspecify.annotations.NullMarked;
