/// Finds the members' client endpoints, in a list or in SRV records.
@NullMarked
package io.kvorum.node.proxy.endpoints;

import org.jspecify.annotations.NullMarked;
