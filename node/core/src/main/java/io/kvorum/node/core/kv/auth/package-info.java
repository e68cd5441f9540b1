/// Users, roles and permission checks.
@NullMarked
package io.kvorum.node.core.kv.auth;

import org.jspecify.annotations.NullMarked;
