/// Authentication, users and tenants. `UserRules` decides who gets what, `AccountRules` which calls
/// bring the store there, and `ManagedUsers` makes them and writes the Secrets.
@NullMarked
package io.kvorum.operator.users;

import org.jspecify.annotations.NullMarked;
