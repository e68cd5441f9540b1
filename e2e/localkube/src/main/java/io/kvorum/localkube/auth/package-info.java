/// Authentication by bearer tokens, and authorization by RBAC.
@NullMarked
package io.kvorum.localkube.auth;

import org.jspecify.annotations.NullMarked;
