package io.kvorum.node.backup.save;

import io.kvorum.node.backup.catalog.ArchiveSummary;
import io.kvorum.node.backup.catalog.BackupManifest;
import java.util.List;

/// The result of a backup or verification.
///
/// @param backup the backup that holds the store's state
/// @param uri the address of its data
/// @param unchanged whether the store had not changed since that backup, so none was made
/// @param gap why the chain could not be continued, or empty
/// @param fork which other timelines may be the newest and how to choose, or empty
/// @param otherTimelines whether a warning names other timelines that matter for a restore
public record BackupOutcome(
    BackupManifest backup,
    String uri,
    boolean unchanged,
    String gap,
    ArchiveSummary archive,
    String timeline,
    String fork,
    boolean otherTimelines,
    List<String> warnings) {}
