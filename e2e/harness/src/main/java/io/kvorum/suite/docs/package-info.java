/// Checks the documentation against the code, and reads its commands and its table of differences
/// from etcd.
@NullMarked
package io.kvorum.suite.docs;

import org.jspecify.annotations.NullMarked;
