package io.kvorum.node.backup.destination;

import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsRequest;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.ObjectLockLegalHoldStatus;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/// A directory in a bucket of any store that speaks the S3 API.
final class S3Destination implements Destination {

  /// A page has up to 1,000 objects. Far more than any archive holds means a wrong prefix.
  private static final int MAX_PAGES = 1_000;

  private final S3Bucket bucket;
  private final @Nullable String kmsKeyId;
  private final AtomicBoolean conditionalWrites = new AtomicBoolean(true);

  S3Destination(
      BucketAddress address,
      S3Options options,
      AwsCredentialsProvider credentials,
      S3Attempts.Timing timing) {
    this.bucket =
        new S3Bucket(S3Clients.create(options, credentials), address, timing, System.nanoTime());
    this.kmsKeyId = options.kmsKeyId();
  }

  static Destination open(BucketAddress address, S3Options options) {
    return new S3Destination(
        address, options, DefaultCredentialsProvider.builder().build(), S3Attempts.Timing.DEFAULT);
  }

  @Override
  public String uri(String name) {
    return bucket.address().uri(name);
  }

  @Override
  public boolean create(String name, InputStream content) {
    return new S3Upload(bucket, name, kmsKeyId, conditionalWrites).create(content);
  }

  @Override
  public long maxObjectBytes() {
    return S3Upload.MAX_BYTES;
  }

  @Override
  public InputStream read(String name) {
    return new S3Download(bucket, name, "read");
  }

  @Override
  public List<StoredObject> list(String prefix) {
    String directory = bucket.address().prefix();
    var found = new ArrayList<StoredObject>();
    listPages(
        prefix,
        null,
        page -> {
          for (S3Object object : page.contents()) {
            // Web consoles create an empty object for each directory.
            if (!object.key().endsWith("/")) {
              String name = object.key().substring(directory.length());
              found.add(new StoredObject(name, object.size(), object.lastModified()));
            }
          }
        });
    found.sort(Comparator.comparing(StoredObject::name));
    return found;
  }

  @Override
  public List<String> directories() {
    int start = bucket.address().prefix().length();
    var found = new ArrayList<String>();
    listPages("", "/", page -> page.commonPrefixes().forEach(each -> found.add(each.prefix())));
    return found.stream().map(key -> key.substring(start).replace("/", "")).toList();
  }

  private void listPages(
      String prefix, @Nullable String delimiter, Consumer<ListObjectsV2Response> reader) {
    var tokens = new HashSet<String>();
    var request =
        ListObjectsV2Request.builder()
            .bucket(bucket.name())
            .prefix(bucket.address().prefix() + prefix)
            .delimiter(delimiter);
    while (true) {
      ListObjectsV2Response page =
          bucket
              .attempts("list", prefix)
              .ask(() -> whole(bucket.client().listObjectsV2(request.build())));
      reader.accept(page);
      if (!page.isTruncated()) {
        return;
      }
      String token = page.nextContinuationToken();
      if (token == null || !tokens.add(token) || tokens.size() == MAX_PAGES) {
        throw new DestinationException(
            Kind.UNAVAILABLE,
            "cannot list %s: the list does not end; use a prefix that holds only backups"
                .formatted(uri(prefix)),
            null);
      }
      request.continuationToken(token);
    }
  }

  /// The SDK takes an answer that was cut before its first byte for an empty list.
  static ListObjectsV2Response whole(ListObjectsV2Response page) {
    if (page.isTruncated() == null) {
      throw SdkClientException.create("the answer is no complete list of objects");
    }
    return page;
  }

  @Override
  public boolean delete(String name) {
    String key = bucket.address().key(name);
    return !bucket.attempts("delete", name).ask(() -> hasLock(key))
        && bucket.attempts("delete", name).ask(() -> deleteUnlessLocked(key));
  }

  /// With S3's Object Lock a delete succeeds: it hides the object behind a delete marker.
  private boolean hasLock(String key) {
    try {
      HeadObjectResponse object =
          bucket.client().headObject(head -> head.bucket(bucket.name()).key(key));
      Instant until = object.objectLockRetainUntilDate();
      return object.objectLockLegalHoldStatus() == ObjectLockLegalHoldStatus.ON
          || (until != null && until.isAfter(Instant.now()));
    } catch (S3Exception e) {
      // The answer to a HEAD has no words. If something is wrong, the delete will say what.
      if (e.statusCode() < 500 && e.statusCode() != 408 && e.statusCode() != 429) {
        return false;
      }
      throw e;
    }
  }

  private boolean deleteUnlessLocked(String key) {
    try {
      bucket.client().deleteObject(delete -> delete.bucket(bucket.name()).key(key));
      return true;
    } catch (S3Exception e) {
      boolean missing = S3Failure.code(e).equals("NoSuchKey");
      if (missing || S3Failure.isLocked(e)) {
        return missing;
      }
      throw e;
    }
  }

  /// Looks at one page of uploads, which is up to 1,000. The next call finds the others.
  @Override
  public void abortUploads(String prefix, Duration olderThan) {
    Instant limit = Instant.now().minus(olderThan);
    String directory = bucket.address().prefix();
    ListMultipartUploadsRequest request =
        ListMultipartUploadsRequest.builder()
            .bucket(bucket.name())
            .prefix(directory + prefix)
            .build();
    ListMultipartUploadsResponse page =
        bucket
            .attempts("list the uploads in", prefix)
            .ask(() -> bucket.client().listMultipartUploads(request));
    for (MultipartUpload upload : page.uploads()) {
      if (upload.key().startsWith(directory + prefix) && upload.initiated().isBefore(limit)) {
        String name = upload.key().substring(directory.length());
        var _ = bucket.attempts("abort the upload of", name).ask(() -> abort(upload));
      }
    }
  }

  /// Returns false if the upload has ended meanwhile.
  private boolean abort(MultipartUpload upload) {
    try {
      bucket
          .client()
          .abortMultipartUpload(
              abort -> abort.bucket(bucket.name()).key(upload.key()).uploadId(upload.uploadId()));
      return true;
    } catch (S3Exception e) {
      if (e.statusCode() == 404) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public void close() {
    bucket.client().close();
  }
}
