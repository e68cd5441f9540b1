package io.kvorum.node.backup.destination;

/// A bucket and a directory in it.
///
/// @param prefix empty, or ends with `/`
record BucketAddress(String bucket, String prefix) {

  static final String SCHEME = "s3://";

  static BucketAddress parse(String uri) {
    String[] parts = uri.substring(SCHEME.length()).split("/", 2);
    if (!parts[0].matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
      throw new IllegalArgumentException(
          "\"%s\" names no bucket; write s3://BUCKET/PREFIX, and give the host as the endpoint"
              .formatted(uri));
    }
    String directory = parts.length == 1 ? "" : parts[1].replaceAll("^/+|/+$", "");
    return new BucketAddress(parts[0], directory.isEmpty() ? "" : ObjectNames.checked(directory) + "/");
  }

  String key(String name) {
    return prefix + ObjectNames.checked(name);
  }

  String uri(String name) {
    String directory = SCHEME + bucket + "/" + prefix;
    return name.isEmpty() ? directory.substring(0, directory.length() - 1) : directory + name;
  }
}
