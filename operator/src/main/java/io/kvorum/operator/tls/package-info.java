/// Issues and rotates the members' certificates without breaking trust between members.
@NullMarked
package io.kvorum.operator.tls;

import org.jspecify.annotations.NullMarked;
