/// What fabric8, OkHttp and the operator SDK get wrong or lack. Each class says what it makes up
/// for, and uses only their public interfaces. After an upgrade, see which can go.
@NullMarked
package io.kvorum.operator.workarounds;

import org.jspecify.annotations.NullMarked;
