/// The subcommands of `kvorum bench` and their options.
@NullMarked
package io.kvorum.bench.cli;

import org.jspecify.annotations.NullMarked;
