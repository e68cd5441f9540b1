/// The etcd API client for member status, the member list and membership changes.
@NullMarked
package io.kvorum.operator.store;

import org.jspecify.annotations.NullMarked;
