package io.kvorum.suite.kubernetes;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/// Marks a test class that stops the operator or takes nodes away. Such classes take turns, each on
/// its own [SharedKubernetes]. Their queue is the longest, so it starts first.
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(SharedKubernetes.class)
@Order(1)
@ResourceLock("disruptive")
@interface Disruptive {}
