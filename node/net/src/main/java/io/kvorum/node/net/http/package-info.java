/// The rule that keeps web pages away from the HTTP ports of all programs.
@NullMarked
package io.kvorum.node.net.http;

import org.jspecify.annotations.NullMarked;
