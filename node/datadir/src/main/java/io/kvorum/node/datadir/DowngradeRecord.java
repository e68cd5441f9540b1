package io.kvorum.node.datadir;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.read.ReadView;
import java.util.Optional;

/// The record of a downgrade in the state.
public final class DowngradeRecord {
  public static final Bytes NAME = Bytes.utf8("downgrade");

  private DowngradeRecord() {}

  /// Returns the target version, such as 3.5.0, if a downgrade is in progress.
  public static Optional<String> target(ReadView view) {
    return view.record(NAME).map(Bytes::toString);
  }
}
