package io.kvorum.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// The [members][Program#member] of this test run in its own JVM, which saves seconds of CPU time
/// for each start. They take the real flags, open the real ports and have a log of their own.
///
/// Such a member has no PID, working directory, audit log or options of the JVM, and takes no
/// signal but [Program#terminate]. Its kill is no crash. A soak starts processes all the same.
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface SharedJvm {
  /// False gives processes to one method of such a class.
  boolean value() default true;
}
