package io.kvorum.node.backup.destination;

import com.azure.storage.blob.models.BlobStorageException;
import com.microsoft.aad.msal4j.MsalException;
import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// What a failed call to Azure means, after the library's retries.
record AzureFailure(Kind kind, String advice) {

  /// Results and conditions have little room.
  private static final int MAX_WORDS_LENGTH = 500;

  private static final AzureFailure UNAVAILABLE =
      new AzureFailure(Kind.UNAVAILABLE, "check the account's name, the endpoint and the network");

  /// Returns an exception without a cause, because the library's messages can quote a signature.
  ///
  /// @param task such as `read azure://account/container/name`
  static DestinationException explain(String task, Exception failure) {
    List<Throwable> causes =
        Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause).toList();
    String words = words(causes.getLast());
    AzureFailure meaning = UNAVAILABLE;
    for (Throwable cause : causes) {
      if (cause instanceof BlobStorageException answer) {
        words = ("Azure answered " + answer.getStatusCode() + " " + code(answer)).strip();
        meaning = of(answer);
      } else if (cause instanceof MsalException) {
        meaning = denied("check the route to Entra ID, the client ID and its federated credential");
      }
    }
    String message = "cannot %s: %s; %s".formatted(task, words, meaning.advice());
    return new DestinationException(meaning.kind(), message, null);
  }

  /// Returns Azure's error code, such as `BlobNotFound`, or else the empty string.
  static String code(Exception failure) {
    return failure instanceof BlobStorageException e ? Objects.toString(e.getErrorCode(), "") : "";
  }

  private static AzureFailure of(BlobStorageException answer) {
    return switch (code(answer)) {
      case "BlobNotFound" -> new AzureFailure(Kind.MISSING, "check the path, or put the blob back");
      case "ConditionNotMet" ->
          new AzureFailure(Kind.MISSING, "the blob was replaced; find who else writes there");
      case "ContainerNotFound", "ContainerBeingDeleted" ->
          new AzureFailure(Kind.NO_SUCH_BUCKET, "create the container, or check its name");
      case "BlobImmutableDueToPolicy", "BlobImmutableDueToLegalHold" ->
          denied("the blob is immutable; wait until its policy or hold ends, or use a new prefix");
      case "ServerBusy", "InternalError", "OperationTimedOut", "InvalidBlockList" ->
          new AzureFailure(Kind.UNAVAILABLE, "try again later");
      case "BlobArchived", "BlobBeingRehydrated" -> denied("rehydrate the blob first");
      case "AuthorizationPermissionMismatch" ->
          denied(
              "give the identity the role Storage Blob Data Contributor, or the SAS token the permissions rwdl");
      default ->
          answer.getStatusCode() == 401 || answer.getStatusCode() == 403
              ? denied(
                  "check the account key or the SAS token and its expiry, the account's name and its firewall")
              : UNAVAILABLE;
    };
  }

  private static String words(Throwable root) {
    // The JDK's HTTP client has no words for these.
    if (root instanceof ClosedChannelException || root instanceof UnresolvedAddressException) {
      return root instanceof ClosedChannelException ? "no connection" : "unknown host";
    }
    String line =
        Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName())
            .replaceAll("sig=\\S*", "sig=...")
            .replaceAll("\\s+", " ");
    return line.substring(0, Math.min(line.length(), MAX_WORDS_LENGTH));
  }

  private static AzureFailure denied(String advice) {
    return new AzureFailure(Kind.ACCESS_DENIED, advice);
  }
}
