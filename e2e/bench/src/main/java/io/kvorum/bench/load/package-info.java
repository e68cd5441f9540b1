/// The Java load generator. It needs no Go, so the training run and users' own load tests use it.
@NullMarked
package io.kvorum.bench.load;

import org.jspecify.annotations.NullMarked;
