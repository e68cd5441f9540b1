/// What loads and cases have measured, as a table or as JSON.
@NullMarked
package io.kvorum.bench.results;

import org.jspecify.annotations.NullMarked;
