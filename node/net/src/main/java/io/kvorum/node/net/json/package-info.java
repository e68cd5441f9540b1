/// JSON for the programs that must start fast: member, proxies and ctl.
@NullMarked
package io.kvorum.node.net.json;

import org.jspecify.annotations.NullMarked;
