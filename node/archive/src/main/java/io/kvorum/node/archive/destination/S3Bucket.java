package io.kvorum.node.archive.destination;

import software.amazon.awssdk.services.s3.S3Client;

/// What every call to a bucket needs.
record S3Bucket(S3Client client, S3Address address, S3Attempts.Timing timing) {

  String name() {
    return address.bucket();
  }

  /// Starts the attempts at an operation, such as `read`, on the object `name`.
  S3Attempts attempts(String operation, String name) {
    String at =
        client.serviceClientConfiguration().endpointOverride().map(url -> " at " + url).orElse("");
    return new S3Attempts(operation + " " + address.uri(name) + at, timing);
  }
}
