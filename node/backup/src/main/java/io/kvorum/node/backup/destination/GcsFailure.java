package io.kvorum.node.backup.destination;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.api.client.http.HttpResponseException;
import com.google.common.base.Throwables;
import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A failed call to Google Cloud Storage, or to the server that gives the token for it.
///
/// @param status that of the HTTP answer, or 0 if none came
/// @param reason Google's code, such as `conditionNotMet`, or else empty
/// @param words what Google or the network said
record GcsFailure(boolean isAboutToken, int status, String reason, String words) {

  /// What a call is sent to. Google's 404 does not say which of them is missing.
  enum Target {
    BUCKET,
    OBJECT,
    UPLOAD
  }

  private record Meaning(Kind kind, String advice) {}

  /// Results and conditions have little room.
  private static final int MAX_WORDS_LENGTH = 500;

  /// The library reports an answer of the metadata server only in words.
  private static final Pattern METADATA_STATUS =
      Pattern.compile("Error code (\\d{3}) trying to get security access token");

  static GcsFailure of(Throwable failure) {
    List<Throwable> causes = Throwables.getCausalChain(failure);
    // The library has no public type for a failure to get a token.
    boolean isAboutToken =
        causes.stream()
            .flatMap(cause -> Stream.of(cause.getStackTrace()))
            .anyMatch(frame -> frame.getMethodName().equals("refreshAccessToken"));
    for (Throwable cause : causes) {
      if (cause instanceof HttpResponseException answer) {
        JsonNode body = json(answer);
        String reason = body.findPath(isAboutToken ? "error" : "reason").asText();
        String words = body.findPath(isAboutToken ? "error_description" : "message").asText();
        return new GcsFailure(isAboutToken, answer.getStatusCode(), reason, words);
      }
    }
    Throwable root = causes.getLast();
    String words = Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
    Matcher metadata = METADATA_STATUS.matcher(words);
    if (metadata.find()) {
      return new GcsFailure(true, Integer.parseInt(metadata.group(1)), "", "");
    }
    // Further lines would show an upload's address, with which anybody can write to it.
    String line = words.lines().findFirst().orElse("");
    return new GcsFailure(
        isAboutToken, 0, "", root instanceof UnknownHostException ? "unknown host " + line : line);
  }

  private static JsonNode json(HttpResponseException answer) {
    try {
      return new ObjectMapper().readTree(Objects.requireNonNullElse(answer.getContent(), ""));
    } catch (JsonProcessingException _) {
      return MissingNode.getInstance();
    }
  }

  /// Whether the same call may succeed later.
  boolean mayPass() {
    return status == 0 || status == 408 || status == 429 || status >= 500;
  }

  /// Whether a hold or a retention period protects the object.
  boolean isLock() {
    return reason.equals("objectUnderActiveHold") || reason.equals("retentionPolicyNotMet");
  }

  /// Returns an exception without a cause, because the library's messages quote an upload's
  /// address.
  ///
  /// @param task such as `read gs://bucket/name`
  DestinationException explain(String task, Target target) {
    String answer = status == 0 ? "" : ("Google answered " + status + " " + reason).strip();
    String quote = words.replaceAll("\\s+", " ").replaceFirst("[. ]+$", "");
    String said =
        (isAboutToken ? "got no access token: " : "")
            + answer
            + (answer.isEmpty() || quote.isEmpty() ? "" : ": ")
            + quote.substring(0, Math.min(quote.length(), MAX_WORDS_LENGTH));
    Meaning meaning = isAboutToken ? meaningForToken() : meaningFor(target);
    return new DestinationException(
        meaning.kind(), "cannot %s: %s; %s".formatted(task, said, meaning.advice()), null);
  }

  private Meaning meaningForToken() {
    return mayPass()
        ? unavailable(
            "check the route to oauth2.googleapis.com for a key, or to the metadata server for a workload identity")
        : denied(
            "check that the service account and its key still exist, or that the workload identity may use the account");
  }

  private Meaning meaningFor(Target target) {
    if (isLock()) {
      return denied(
          "the object is locked; wait until its retention or hold ends, or use a new prefix");
    }
    return switch (status) {
      case 0 -> unavailable("check the endpoint and the network");
      case 401 -> denied("check that the service account and its key are enabled");
      case 403 -> denied("give the identity the role Storage Object User on the bucket");
      case 404, 410 ->
          switch (target) {
            case BUCKET -> new Meaning(Kind.NO_SUCH_BUCKET, "create the bucket, or check its name");
            case OBJECT ->
                new Meaning(
                    Kind.MISSING, "the object was deleted or replaced; find who else writes there");
            case UPLOAD -> unavailable("the upload cannot be resumed, so try again");
          };
      case 412 -> denied("check the policies of the bucket and of its organization");
      default ->
          unavailable(
              mayPass()
                  ? "try again later"
                  : "try again, and check the bucket's settings if it fails again");
    };
  }

  private static Meaning denied(String advice) {
    return new Meaning(Kind.ACCESS_DENIED, advice);
  }

  private static Meaning unavailable(String advice) {
    return new Meaning(Kind.UNAVAILABLE, advice);
  }
}
