package io.kvorum.operator.plan;

/// What a Job has put on a new member's volume, as `ctl restore` reports it.
///
/// @param source the URI of what was restored
/// @param revision the revision of the source, before it was raised
/// @param time the time of that revision; empty if the source does not record it
/// @param clusterId the ID of the new cluster
/// @param warning why the data may not be what was expected, or empty
public record RestoredData(
    String source, long revision, String time, String clusterId, double seconds, String warning) {}
