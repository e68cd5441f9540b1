/// Authentication: the Auth service, passwords, tokens, and who may call which method.
@NullMarked
package io.kvorum.node.server.auth;

import org.jspecify.annotations.NullMarked;
