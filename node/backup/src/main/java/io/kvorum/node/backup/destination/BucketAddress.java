package io.kvorum.node.backup.destination;

/// A bucket of S3 or of Google Cloud Storage, and a directory in it.
///
/// @param scheme [#S3] or [#GCS]
/// @param prefix empty, or ends with `/`
record BucketAddress(String scheme, String bucket, String prefix) {

  static final String S3 = "s3://";
  static final String GCS = "gs://";

  static BucketAddress parse(String uri) {
    String scheme = uri.startsWith(GCS) ? GCS : S3;
    String[] parts = uri.substring(scheme.length()).split("/", 2);
    if (!parts[0].matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
      throw new IllegalArgumentException(
          "\"%s\" names no bucket; write %sBUCKET/PREFIX, and give the host as the endpoint"
              .formatted(uri, scheme));
    }
    String path = parts.length == 1 ? "" : parts[1].replaceAll("^/+|/+$", "");
    return new BucketAddress(
        scheme, parts[0], path.isEmpty() ? "" : ObjectNames.checked(path) + "/");
  }

  String key(String name) {
    return prefix + ObjectNames.checked(name);
  }

  String uri(String name) {
    String directory = scheme + bucket + "/" + prefix;
    return name.isEmpty() ? directory.substring(0, directory.length() - 1) : directory + name;
  }
}
