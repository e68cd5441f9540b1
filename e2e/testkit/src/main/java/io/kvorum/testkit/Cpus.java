package io.kvorum.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// How many CPUs the programs of a test class believe that they have, on every machine. With fewer
/// than four, Raft and the clients share a thread. [Processors] has the number for other classes.
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface Cpus {
  int value();
}
