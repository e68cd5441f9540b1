package io.kvorum.node.backup.destination;

/// A bucket and a folder in it.
///
/// @param prefix empty, or ends with `/`
record S3Address(String bucket, String prefix) {

  static final String SCHEME = "s3://";

  static S3Address parse(String uri) {
    String[] parts = uri.substring(SCHEME.length()).split("/", 2);
    if (!parts[0].matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
      throw new IllegalArgumentException(
          "\"%s\" names no bucket; write s3://BUCKET/PREFIX, and give the host as the endpoint"
              .formatted(uri));
    }
    String folder = parts.length == 1 ? "" : parts[1].replaceAll("^/+|/+$", "");
    return new S3Address(parts[0], folder.isEmpty() ? "" : ObjectNames.checked(folder) + "/");
  }

  String key(String name) {
    return prefix + ObjectNames.checked(name);
  }

  String uri(String name) {
    String folder = SCHEME + bucket + "/" + prefix;
    return name.isEmpty() ? folder.substring(0, folder.length() - 1) : folder + name;
  }
}
