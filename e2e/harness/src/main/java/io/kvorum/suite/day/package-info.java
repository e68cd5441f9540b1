/// The ordinary day: what applications with stock clients see of etcd and of Kvorum.
@NullMarked
package io.kvorum.suite.day;

import org.jspecify.annotations.NullMarked;
