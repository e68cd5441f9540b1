/// The Java part of `./kvorum`: runs a Procfile cluster, and assembles the build.
///
/// Without a current build, the script runs these sources with `java Main.java`. So they may use
/// nothing but the JDK, not even `@Nullable`.
@NullMarked
package io.kvorum.launcher;

import org.jspecify.annotations.NullMarked;
