package io.kvorum.node.backup.destination;

import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.Optional;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;

/// The bytes of an object. After a broken connection it asks for the rest, and makes sure that the
/// rest belongs to the same object.
final class S3Download extends InputStream {

  private final S3Bucket bucket;
  private final String name;
  private final GetObjectRequest request;
  private final GetObjectResponse first;
  private ResponseInputStream<GetObjectResponse> body;
  private long position;
  private boolean ended;

  /// Opens an object.
  ///
  /// @param operation what errors say that the caller was doing
  S3Download(S3Bucket bucket, String name, String operation) {
    this.bucket = bucket;
    this.name = name;
    request =
        GetObjectRequest.builder().bucket(bucket.name()).key(bucket.address().key(name)).build();
    body = bucket.attempts(operation, name).ask(this::open).orElseThrow(this::missing);
    first = body.response();
  }

  private Optional<ResponseInputStream<GetObjectResponse>> open() {
    try {
      return Optional.of(bucket.client().getObject(request));
    } catch (S3Exception e) {
      String code = S3Failure.code(e);
      if (code.equals("NoSuchKey") || (code.equals("AccessDenied") && isUnlisted())) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /// A store denies a missing object to those who may list only a part of the bucket.
  private boolean isUnlisted() {
    ListObjectsV2Response page =
        bucket
            .client()
            .listObjectsV2(list -> list.bucket(bucket.name()).prefix(request.key()).maxKeys(1));
    return S3Destination.whole(page).contents().stream()
        .noneMatch(object -> object.key().equals(request.key()));
  }

  private DestinationException missing() {
    return new DestinationException(
        Kind.MISSING,
        bucket.address().uri(name) + " does not exist; check the path, or put the object back",
        null);
  }

  @Override
  public int read() {
    var one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] bytes, int offset, int length) {
    Objects.checkFromIndexSize(offset, length, bytes.length);
    S3Attempts attempts = null;
    while (true) {
      try {
        return readOnce(bytes, offset, length);
      } catch (IOException | SdkException e) {
        body.abort();
        attempts = attempts == null ? bucket.attempts("read", name) : attempts;
        attempts.failed(S3Failure.of(e), e);
        body = attempts.ask(this::openRest).orElseThrow(this::replaced);
      }
    }
  }

  private int readOnce(byte[] bytes, int offset, int length) throws IOException {
    Long size = first.contentLength();
    if (length == 0) {
      return 0;
    }
    ended |= size != null && position == size;
    int count = ended ? -1 : body.read(bytes, offset, length);
    if (count >= 0) {
      position += count;
    } else if (size == null || ended) {
      ended = true;
    } else {
      throw new EOFException("the answer ended after %d of %d bytes".formatted(position, size));
    }
    return count;
  }

  /// Returns nothing if the name now stands for another object.
  private Optional<ResponseInputStream<GetObjectResponse>> openRest() throws IOException {
    ResponseInputStream<GetObjectResponse> rest;
    try {
      String range = "bytes=" + position + "-";
      rest = bucket.client().getObject(request.copy(get -> get.range(range).ifMatch(first.eTag())));
    } catch (S3Exception e) {
      if (e.statusCode() == 412 || e.statusCode() == 416) {
        return Optional.empty();
      }
      throw e;
    }
    // A store or a proxy may ignore either header.
    if (!Objects.equals(rest.response().eTag(), first.eTag())) {
      rest.abort();
      return Optional.empty();
    }
    if (rest.response().sdkHttpResponse().statusCode() != 206) {
      rest.skipNBytes(position);
    }
    return Optional.of(rest);
  }

  private DestinationException replaced() {
    return new DestinationException(
        Kind.MISSING,
        bucket.address().uri(name) + " was replaced while it was read; find who else writes there",
        null);
  }

  @Override
  public void close() throws IOException {
    if (ended) {
      body.close();
    } else {
      body.abort();
    }
  }
}
