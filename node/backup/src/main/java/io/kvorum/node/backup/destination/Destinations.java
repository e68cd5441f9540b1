package io.kvorum.node.backup.destination;

import java.nio.file.Path;

/// Opens destinations by their address.
public final class Destinations {

  private static final String FILE = "file://";

  private Destinations() {}

  /// Opens `s3://bucket/prefix`, `azure://account/container/prefix`, `gs://bucket/prefix`, or a
  /// directory given as a path or as `file:///path`. Nothing in the address is percent-encoded. The
  /// destination gets no request yet.
  ///
  /// @throws IllegalArgumentException if the address or an option is wrong
  public static Destination open(String uri, S3Options options) {
    // Only its own branch loads a cloud's library.
    if (uri.startsWith(BucketAddress.S3)) {
      return S3Destination.open(BucketAddress.parse(uri), options);
    }
    if (uri.startsWith(AzureAddress.SCHEME)) {
      return AzureDestination.open(AzureAddress.parse(uri));
    }
    if (uri.startsWith(BucketAddress.GCS)) {
      return GcsDestination.open(BucketAddress.parse(uri));
    }
    if (uri.startsWith(FILE + "/")) {
      return directory(uri.substring(FILE.length()));
    }
    if (uri.isBlank() || uri.matches("[A-Za-z][A-Za-z0-9+.-]*:/.*")) {
      throw new IllegalArgumentException(
          "\"%s\" is no destination; give s3://BUCKET/PREFIX, azure://ACCOUNT/CONTAINER/PREFIX, gs://BUCKET/PREFIX, file:///DIRECTORY or a directory's path"
              .formatted(uri.replaceFirst("\\?.*", "?...")));
    }
    return directory(uri);
  }

  /// The operator's Jobs set the variable, because Pods that share a volume share only its group.
  private static Destination directory(String path) {
    return new DirectoryDestination(
        Path.of(path), Boolean.parseBoolean(System.getenv("KVORUM_BACKUP_GROUP_ACCESS")));
  }
}
