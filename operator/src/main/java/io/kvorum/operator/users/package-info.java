/// Authentication, users and tenants. `AuthRules` decides for `ClusterAccounts`, in a cluster's
/// loop, and `ClosingRules` when members reject clients meanwhile. `UserRules` decides for
/// `UserReconciler`, in the loop of one StoreUser.
@NullMarked
package io.kvorum.operator.users;

import org.jspecify.annotations.NullMarked;
