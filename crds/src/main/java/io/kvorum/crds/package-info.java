/// The custom resource types: what users write and what the operator reports.
///
/// Start at [StoreClusterSpec]. `CONTRIBUTING.md` lists the steps to add a field.
@NullMarked
package io.kvorum.crds;

import org.jspecify.annotations.NullMarked;
