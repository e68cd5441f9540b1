package io.kvorum.node.backup.save;

import io.kvorum.node.backup.catalog.BackupChain;
import io.kvorum.node.backup.catalog.BackupManifest;
import io.kvorum.node.backup.catalog.BackupName;
import io.kvorum.node.backup.catalog.Catalog;
import io.kvorum.node.backup.restore.ChainGaps;
import io.kvorum.node.backup.restore.ChainTarget;
import java.util.List;
import java.util.Optional;

/// The end of the newest chain, where the next backup goes.
sealed interface ChainHead {

  record Empty() implements ChainHead {}

  /// The chain must not be continued.
  record Broken(String why) implements ChainHead {}

  /// The chain can be continued.
  ///
  /// @param lastDelta its newest delta that can be restored, which may be older than `newest`
  record Sound(BackupManifest newest, Optional<BackupManifest> lastDelta) implements ChainHead {

    /// Where the next delta may start, best first. After a full backup the deltas go on from the
    /// last delta, so that the revisions between the two stay restorable.
    List<BackupManifest> starts() {
      return lastDelta
          .filter(delta -> !delta.equals(newest))
          .map(delta -> List.of(delta, newest))
          .orElse(List.of(newest));
    }
  }

  /// Checks the chain by the listing and by at most three manifests.
  static ChainHead of(Catalog catalog) {
    BackupName newest = catalog.newest().orElse(null);
    if (newest == null || newest.chain() == BackupName.NO_CHAIN) {
      return new Empty();
    }
    BackupChain chain = catalog.chain(newest.chain());
    Optional<String> why =
        catalog
            .end(chain.number())
            .map(reason -> "the chain failed a verification: " + reason)
            .or(() -> damage(catalog, chain).map(damage -> "the chain is broken: " + damage));
    if (why.isPresent()) {
      return new Broken(why.orElseThrow());
    }
    return new Sound(
        catalog.manifest(newest).orElseThrow(),
        chain.restorable(catalog::isSound).reversed().stream()
            .filter(name -> !name.isFull())
            .findFirst()
            .flatMap(catalog::manifest));
  }

  private static Optional<String> damage(Catalog catalog, BackupChain chain) {
    BackupChain.Route route = ChainTarget.of(chain, chain.newest()).plannedRoute().orElse(null);
    if (route == null) {
      return new ChainGaps(catalog, chain)
          .removedBefore(chain.newest().revision())
          .or(() -> Optional.of("no full backup leads to " + chain.newest()));
    }
    List.of(route.base(), chain.newest()).forEach(catalog::manifest);
    return route.all().stream()
        .flatMap(name -> catalog.doubt(name).stream())
        .findFirst()
        .or(() -> catalog.doubt(chain.newest()));
  }
}
