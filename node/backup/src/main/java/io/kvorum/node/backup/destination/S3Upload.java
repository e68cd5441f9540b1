package io.kvorum.node.backup.destination;

import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/// The creation of one object: by one request if it is small, and else part by part.
///
/// Before each attempt to make the object appear, it looks whether the name is taken. That protects
/// objects in stores that ignore `If-None-Match`, and finds a write whose answer was lost.
final class S3Upload {

  /// The limit of the S3 API.
  private static final int MAX_PARTS = 10_000;

  private static final int FIRST_PART_BYTES = 8 << 20;
  private static final int PARTS_PER_SIZE = 2_500;

  static final long MAX_BYTES =
      IntStream.rangeClosed(1, MAX_PARTS).mapToLong(S3Upload::partBytes).sum();

  private static final Set<String> UNSUPPORTED =
      Set.of("NotImplemented", "InvalidArgument", "InvalidRequest", "UnsupportedHeader");

  /// Answers to the end of a multipart upload that has ended already, or is about to.
  private static final Set<String> ENDED = Set.of("NoSuchUpload", "NoSuchKey", "InvalidPart");

  /// The request that makes the object appear. It returns the object's ETag.
  private interface Write {
    @Nullable String send(@Nullable String ifNoneMatch);
  }

  private final S3Bucket bucket;
  private final String name;
  private final String key;
  private final @Nullable String kmsKeyId;
  private final AtomicBoolean conditionalWrites;

  /// The MD5 of each part that was read so far.
  private final List<String> digests = new ArrayList<>();

  /// Whether the store has confirmed the write. If not, parts may be left.
  private boolean confirmed;

  /// Prepares an upload.
  ///
  /// @param conditionalWrites whether the store takes `If-None-Match`; cleared when it does not
  S3Upload(
      S3Bucket bucket, String name, @Nullable String kmsKeyId, AtomicBoolean conditionalWrites) {
    this.bucket = bucket;
    this.name = name;
    this.key = bucket.address().key(name);
    this.kmsKeyId = kmsKeyId;
    this.conditionalWrites = conditionalWrites;
  }

  /// Parts grow from 8 to 32 MiB, so that a small object needs little memory and 195 GiB fit.
  static int partBytes(int number) {
    return FIRST_PART_BYTES * (1 + (number - 1) / PARTS_PER_SIZE);
  }

  /// Does what [Destination#create] says.
  boolean create(InputStream content) {
    byte[] first = nextPart(content, 1);
    if (first.length < partBytes(1)) {
      return put(first);
    }
    String id = begin();
    try {
      return complete(id, sendParts(id, first, content));
    } finally {
      if (!confirmed) {
        abort(id);
      }
    }
  }

  private byte[] nextPart(InputStream content, int number) {
    try {
      byte[] part = content.readNBytes(partBytes(number));
      if (number == 1 || part.length > 0) {
        digests.add(md5(part));
      }
      return part;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean put(byte[] content) {
    PutObjectRequest request =
        PutObjectRequest.builder()
            .bucket(bucket.name())
            .key(key)
            .contentMD5(digests.getFirst())
            .serverSideEncryption(encryption())
            .ssekmsKeyId(kmsKeyId)
            .build();
    return publish(condition ->
        bucket
            .client()
            .putObject(request.copy(put -> put.ifNoneMatch(condition)), body(content))
            .eTag());
  }

  private String begin() {
    CreateMultipartUploadRequest request =
        CreateMultipartUploadRequest.builder()
            .bucket(bucket.name())
            .key(key)
            .serverSideEncryption(encryption())
            .ssekmsKeyId(kmsKeyId)
            .build();
    return attempts()
        .ask(() -> required(bucket.client().createMultipartUpload(request).uploadId()));
  }

  private List<CompletedPart> sendParts(String id, byte[] first, InputStream content) {
    var parts = new ArrayList<CompletedPart>();
    for (byte[] part = first; part.length > 0; part = nextPart(content, parts.size() + 1)) {
      parts.add(sendPart(id, parts.size() + 1, part));
    }
    return parts;
  }

  private CompletedPart sendPart(String id, int number, byte[] part) {
    UploadPartRequest request =
        UploadPartRequest.builder()
            .bucket(bucket.name())
            .key(key)
            .uploadId(id)
            .partNumber(number)
            .contentMD5(digests.get(number - 1))
            .build();
    String tag =
        attempts().transfer(() -> required(bucket.client().uploadPart(request, body(part)).eTag()));
    return CompletedPart.builder().partNumber(number).eTag(tag).build();
  }

  private boolean complete(String id, List<CompletedPart> parts) {
    CompleteMultipartUploadRequest request =
        CompleteMultipartUploadRequest.builder()
            .bucket(bucket.name())
            .key(key)
            .uploadId(id)
            .multipartUpload(upload -> upload.parts(parts))
            .build();
    return publish(condition ->
        bucket
            .client()
            .completeMultipartUpload(request.copy(end -> end.ifNoneMatch(condition)))
            .eTag());
  }

  private boolean publish(Write write) {
    S3Attempts attempts = attempts();
    boolean conditional = conditionalWrites.get();
    while (true) {
      Optional<Boolean> same = compareWithStored();
      if (same.isPresent()) {
        return same.get();
      }
      String condition = conditional ? "*" : null;
      try {
        S3Attempts.once(bucket.timing().transfer(), () -> required(write.send(condition)));
        conditionalWrites.set(conditional);
        confirmed = true;
        return true;
      } catch (Exception e) {
        if (conditional
            && (S3Failure.status(e) == 501 || UNSUPPORTED.contains(S3Failure.code(e)))) {
          conditional = false;
        } else {
          S3Failure failure = S3Failure.of(e);
          attempts.failed(mayExistNow(e) ? S3Failure.passing(failure.words()) : failure, e);
        }
      }
    }
  }

  private static boolean mayExistNow(Exception failure) {
    int status = S3Failure.status(failure);
    return status == 409 || status == 412 || ENDED.contains(S3Failure.code(failure));
  }

  /// Returns whether the stored object has this content, or nothing if there is no object. Its ETag
  /// would not tell, because encryption changes it.
  private Optional<Boolean> compareWithStored() {
    try (var stored = new S3Download(bucket, name, "write")) {
      for (int number = 1; number <= digests.size(); number++) {
        if (!md5(stored.readNBytes(partBytes(number))).equals(digests.get(number - 1))) {
          return Optional.of(false);
        }
      }
      return Optional.of(stored.read() < 0);
    } catch (DestinationException e) {
      if (e.kind() == Kind.MISSING) {
        return Optional.empty();
      }
      throw e;
    } catch (IOException e) {
      throw new DestinationException(
          Kind.UNAVAILABLE, "cannot read " + bucket.address().uri(name) + ": " + e.getMessage(), e);
    }
  }

  /// Tries once, so that a store that is down does not delay the report of the failure.
  private void abort(String id) {
    try {
      S3Attempts.once(
          bucket.timing().answer(),
          () ->
              bucket
                  .client()
                  .abortMultipartUpload(
                      abort -> abort.bucket(bucket.name()).key(key).uploadId(id)));
    } catch (Exception _) {
      // The parts are no object. Destination.abortUploads removes them later.
    }
  }

  private S3Attempts attempts() {
    return bucket.attempts("write", name);
  }

  private @Nullable ServerSideEncryption encryption() {
    return kmsKeyId == null ? null : ServerSideEncryption.AWS_KMS;
  }

  /// The SDK takes an answer that was cut before its first byte for one without fields.
  private static String required(@Nullable String field) throws IOException {
    if (field == null) {
      throw new IOException("the store's answer is incomplete");
    }
    return field;
  }

  /// `RequestBody.fromBytes` would copy the bytes.
  private static RequestBody body(byte[] bytes) {
    return RequestBody.fromContentProvider(
        () -> new ByteArrayInputStream(bytes), bytes.length, "application/octet-stream");
  }

  private static String md5(byte[] bytes) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("the JDK has no MD5", e);
    }
  }
}
