package io.kvorum.suite.kubernetes;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/// Marks a test class that stops the operator or takes nodes away. Such classes take turns on a
/// second [SharedKubernetes].
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(SharedKubernetes.class)
@ResourceLock("disruptive")
@interface Disruptive {}
