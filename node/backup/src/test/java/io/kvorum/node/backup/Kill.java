package io.kvorum.node.backup;

import java.io.Serial;

/// Ends a run as SIGKILL would: nothing catches it.
final class Kill extends Error {
  @Serial private static final long serialVersionUID = 1;
}
