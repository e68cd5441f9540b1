/// Authentication: the Auth service, passwords, tokens, and who may call which method.
@NullMarked
package io.kvorum.node.server.api.auth;

import org.jspecify.annotations.NullMarked;
