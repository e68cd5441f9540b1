/// Runs the commands of etcd tutorials, step by step.
@NullMarked
package io.kvorum.suite.walkthroughs;

import org.jspecify.annotations.NullMarked;
