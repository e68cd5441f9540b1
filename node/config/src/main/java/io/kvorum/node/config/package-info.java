/// The settings of members and proxies, read from flags, environment variables or a YAML file.
///
/// [FlagTable] lists the member's flags, and [NodeConfigReader] turns them into a [NodeConfig]. To
/// add a flag, follow "Add a flag to the member" in `CONTRIBUTING.md`.
@NullMarked
package io.kvorum.node.config;

import org.jspecify.annotations.NullMarked;
