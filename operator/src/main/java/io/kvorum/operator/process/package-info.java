/// What the operator needs as a process: flags, startup checks, leader election, health endpoints.
@NullMarked
package io.kvorum.operator.process;

import org.jspecify.annotations.NullMarked;
