/// JMH microbenchmarks of a member's log, state machine and Raft, run by `bench micro`.
@NullMarked
package io.kvorum.bench.micro;

import org.jspecify.annotations.NullMarked;
