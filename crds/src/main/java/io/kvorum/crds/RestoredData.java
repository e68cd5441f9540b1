package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Required;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What a Job has put on a new member's volume.
@ApiType
public record RestoredData(
    @Required @JsonPropertyDescription("Where the data came from.") String source,
    @Required @JsonPropertyDescription("Revision of the data, before bumpRevision was added.")
        long revision,
    @JsonPropertyDescription("Time at which the store had that revision, if it is known.")
        @Nullable Instant time,
    @Required @JsonPropertyDescription("ID of the new cluster, in hexadecimal.") String clusterID,
    @Required @JsonPropertyDescription("How long the restore took.") String restoreDuration,
    @JsonPropertyDescription("Why the data may not be what was expected.") @Nullable String warning,
    @JsonPropertyDescription(
            "What this cluster continues, newest first: its former IDs, and each restored backup as TIMELINE/SEQUENCE/REVISION/NEW-REVISION, with TIMELINE/at/HASH for the place of its cluster. Its backups note them. A bare TIMELINE is an ancestor of the backup that the cluster started from.")
        @Nullable List<String> ancestors) {

  private static final int MAX_ANCESTORS = 24;

  /// The same data, as the successor of these clusters too. Bare timelines matter only before the
  /// first start, and must not crowd out the others.
  public RestoredData succeeding(Stream<String> clusters) {
    List<String> all =
        Stream.concat(clusters, lineage())
            .filter(id -> !id.isEmpty() && !id.matches("\\p{XDigit}+-\\d+"))
            .distinct()
            .limit(MAX_ANCESTORS)
            .toList();
    return new RestoredData(
        source, revision, time, clusterID, restoreDuration, warning, all.isEmpty() ? null : all);
  }

  /// Whether `ifEmpty: StartEmpty` made an empty store. A Job that ran twice reports no source.
  @JsonIgnore
  public boolean isEmpty() {
    return revision == 1 && (source.isEmpty() || source.startsWith("nothing: "));
  }

  public Stream<String> lineage() {
    return ancestors == null ? Stream.empty() : ancestors.stream();
  }
}
