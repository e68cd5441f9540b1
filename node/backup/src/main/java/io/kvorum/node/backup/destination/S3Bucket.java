package io.kvorum.node.backup.destination;

import java.time.Duration;
import software.amazon.awssdk.services.s3.S3Client;

/// What every call to a bucket needs.
///
/// @param openedNanos a command opens its destination before any long work
record S3Bucket(
    S3Client client, BucketAddress address, S3Attempts.Timing timing, long openedNanos) {

  String name() {
    return address.bucket();
  }

  /// Starts the attempts at an operation, such as `read`, on the object `name`.
  S3Attempts attempts(String operation, String name) {
    String at =
        client.serviceClientConfiguration().endpointOverride().map(url -> " at " + url).orElse("");
    Duration age = Duration.ofNanos(System.nanoTime() - openedNanos);
    return new S3Attempts(operation + " " + address.uri(name) + at, timing, age);
  }
}
