package io.kvorum.node.backup.destination;

import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.io.InterruptedIOException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.s3.model.S3Exception;

/// What a failed call to an S3 store means.
///
/// @param words what the store or the network said
/// @param advice the next step for a person
record S3Failure(Kind kind, Retry retry, String words, String advice) {

  /// How often a call may fail in this way and still be repeated.
  enum Retry {
    OFTEN,
    /// For failures that take long, or that seldom pass.
    TWICE,
    NEVER
  }

  /// Results and conditions have little room.
  private static final int MAX_WORDS_LENGTH = 500;

  private static final String CHECK_STORE =
      "check the endpoint, the network and the store's health";

  private static final Pattern LOCKED =
      Pattern.compile("(?i)object ?lock|worm|retention|immutable|(legal|active|based) ?hold");

  /// The SDK reports the failure of each source of credentials in one long message.
  private static final Pattern IDENTITY_FAILURE =
      Pattern.compile(
          "(?s)(?:WebIdentityToken\\w*|Container)CredentialsProvider\\(\\): "
              + "(?!Either the environment variable|Cannot fetch credentials from container)"
              + "(.*?), \\w+Provider\\(");

  static S3Failure of(Exception failure) {
    return failure instanceof S3Exception answer ? ofAnswer(answer) : withoutAnswer(failure);
  }

  /// Returns the store's error code, such as `NoSuchKey`, or else the empty string.
  static String code(Exception failure) {
    return failure instanceof S3Exception answer && answer.awsErrorDetails() != null
        ? Objects.requireNonNullElse(answer.awsErrorDetails().errorCode(), "")
        : "";
  }

  /// Returns the HTTP status, or 0 if there was no answer.
  static int status(Exception failure) {
    return failure instanceof S3Exception answer ? answer.statusCode() : 0;
  }

  /// Returns whether a store refused to delete an object because of its lock. No two stores have
  /// the same code for that.
  static boolean isLocked(S3Exception answer) {
    // A store may quote the object's name, which could hold any of these words.
    String withoutNames = words(answer).replaceAll("\\S*/\\S*", "");
    return answer.statusCode() / 100 == 4 && LOCKED.matcher(withoutNames).find();
  }

  private static S3Failure ofAnswer(S3Exception answer) {
    String words = words(answer);
    return switch (code(answer)) {
      case "NoSuchKey" -> never(Kind.MISSING, words, "check the path, or put the object back");
      case "NoSuchBucket", "InvalidBucketName" ->
          never(Kind.NO_SUCH_BUCKET, words, "create the bucket, or check its name and path style");
      case "InvalidAccessKeyId" -> denied(words, "check AWS_ACCESS_KEY_ID and the endpoint");
      case "SignatureDoesNotMatch" -> denied(words, "check AWS_SECRET_ACCESS_KEY");
      case "ExpiredToken", "InvalidToken", "TokenRefreshRequired" ->
          new S3Failure(Kind.ACCESS_DENIED, Retry.TWICE, words, "renew the credentials");
      // The SDK signs the next call with the store's time.
      case "RequestTimeTooSkewed" ->
          new S3Failure(
              Kind.ACCESS_DENIED, Retry.TWICE, words, "set the clock of this machine or the store");
      case "PermanentRedirect",
          "AuthorizationHeaderMalformed",
          "IllegalLocationConstraintException",
          "InvalidRegion" ->
          wrongRegion(answer);
      case "InvalidObjectState" -> denied(words, "restore the object from its archive class first");
      case "NoSuchUpload" ->
          never(Kind.UNAVAILABLE, words, "somebody aborted the upload; start it again");
      case "RequestTimeout",
          "BadDigest",
          "IncompleteBody",
          "XAmzContentSHA256Mismatch",
          "OperationAborted",
          "SlowDown" ->
          passing(words);
      default -> byStatus(answer, words);
    };
  }

  private static S3Failure byStatus(S3Exception answer, String words) {
    int status = answer.statusCode();
    String text = words.replaceAll("arn:\\S*|\\S*/\\S*", "").toLowerCase(Locale.ROOT);
    if (status == 408 || status == 429) {
      return passing(words);
    }
    if (status == 507 || text.matches(".*(quota|storage ?full|cap exceeded|no space left).*")) {
      return never(Kind.FULL, words, "raise the quota or add space, or keep fewer backups");
    }
    if (status / 100 == 3) {
      return wrongRegion(answer);
    }
    // An answer without a code was cut off, or comes from a proxy. A bare 404 proves nothing.
    if (status != 501 && (status / 100 != 4 || code(answer).isEmpty())) {
      return passing(words);
    }
    if (text.contains("kms")) {
      return denied(words, "check the KMS key, and allow kms:GenerateDataKey and kms:Decrypt");
    }
    return denied(
        words,
        status == 401 || status == 403
            ? "allow s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject there"
                + " (without s3:ListBucket, a missing object is also denied)"
            : "check the endpoint, the region and the path style");
  }

  private static S3Failure wrongRegion(S3Exception answer) {
    AwsErrorDetails details = answer.awsErrorDetails();
    String region =
        details
            .sdkHttpResponse()
            .firstMatchingHeader("x-amz-bucket-region")
            .orElse("that of the bucket");
    return denied(words(answer), "set the region to " + region + ", and check the endpoint");
  }

  private static String words(S3Exception answer) {
    String code = code(answer);
    String message = code.isEmpty() ? null : answer.awsErrorDetails().errorMessage();
    return shortened(
        "the store answered %d %s%s"
            .formatted(answer.statusCode(), code, message == null ? "" : ": " + message));
  }

  private static S3Failure withoutAnswer(Exception failure) {
    String message = String.valueOf(failure.getMessage());
    if (message.contains("Unable to load credentials")) {
      return withoutCredentials(message);
    }
    Throwable root = causes(failure).getLast();
    String words =
        shortened(Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName()));
    if (root instanceof SSLPeerUnverifiedException
        || causes(failure).stream().anyMatch(CertificateException.class::isInstance)) {
      return denied(
          "the store's certificate is not trusted: " + words,
          "give the CA that signed it, and an endpoint that it names");
    }
    if (root instanceof SSLException && words.contains("unrecognized SSL message")) {
      return denied(words, "the endpoint does not speak TLS; check its port, or write http://");
    }
    if (root instanceof UnknownHostException) {
      String advice = "check the endpoint, and use path style if buckets have no host names";
      return new S3Failure(Kind.UNAVAILABLE, Retry.OFTEN, "unknown host " + words, advice);
    }
    boolean slow = root instanceof TimeoutException || root instanceof InterruptedIOException;
    return new S3Failure(Kind.UNAVAILABLE, slow ? Retry.TWICE : Retry.OFTEN, words, CHECK_STORE);
  }

  private static S3Failure withoutCredentials(String message) {
    var identity = IDENTITY_FAILURE.matcher(message);
    if (!identity.find()) {
      return new S3Failure(
          Kind.ACCESS_DENIED,
          Retry.TWICE,
          "found no credentials",
          "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the Pod an identity");
    }
    return new S3Failure(
        Kind.ACCESS_DENIED,
        Retry.TWICE,
        shortened("the Pod's identity gave no credentials: " + identity.group(1)),
        "check the ServiceAccount, and that its role trusts it");
  }

  private static List<Throwable> causes(Throwable failure) {
    var causes = new ArrayList<Throwable>();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      causes.add(cause);
    }
    return causes;
  }

  private static String shortened(String text) {
    String line = text.strip().replaceAll("\\s+", " ").replaceFirst("[.:]$", "");
    return line.length() <= MAX_WORDS_LENGTH ? line : line.substring(0, MAX_WORDS_LENGTH) + "...";
  }

  static S3Failure passing(String words) {
    return new S3Failure(Kind.UNAVAILABLE, Retry.OFTEN, words, CHECK_STORE);
  }

  private static S3Failure denied(String words, String advice) {
    return never(Kind.ACCESS_DENIED, words, advice);
  }

  private static S3Failure never(Kind kind, String words, String advice) {
    return new S3Failure(kind, Retry.NEVER, words, advice);
  }
}
