/// The names and manifests of a cluster's backups, and which revisions they can restore.
@NullMarked
package io.kvorum.node.backup.catalog;

import org.jspecify.annotations.NullMarked;
