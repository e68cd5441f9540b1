package io.kvorum.node.datadir.offline;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.datadir.RestoreTarget;
import io.kvorum.node.datadir.StopReasons;
import io.kvorum.node.net.json.JsonTrees;
import java.nio.charset.StandardCharsets;

/// Why an offline command has failed. [#of] gives every other exception a reason too.
public final class OfflineFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /// Kubernetes keeps 4,096 bytes of a termination message.
  private static final int MAX_MESSAGE_BYTES = 3_000;

  /// The kind of failure, with its name in the result.
  public enum Reason {
    INVALID_ARGUMENT("InvalidArgument"),
    NO_DATA("NoData"),
    NO_BACKUP("NoBackup"),
    DAMAGED("Damaged"),
    OUT_OF_RANGE("OutOfRange"),
    DATA_DIR_NOT_EMPTY("DataDirNotEmpty"),
    DISK_FULL("DiskFull"),
    INTERNAL("Internal");

    private final String text;

    Reason(String text) {
      this.text = text;
    }
  }

  private final Reason reason;
  private final String text;

  public OfflineFailure(Reason reason, String text) {
    super(text);
    this.reason = reason;
    this.text = text;
  }

  public static OfflineFailure invalid(String text) {
    return new OfflineFailure(Reason.INVALID_ARGUMENT, text);
  }

  /// Classifies whatever a command has thrown.
  public static OfflineFailure of(Throwable thrown) {
    return switch (thrown) {
      case OfflineFailure known -> known;
      case RestoreTarget.OccupiedException occupied ->
          new OfflineFailure(Reason.DATA_DIR_NOT_EMPTY, String.valueOf(occupied.getMessage()));
      case RuntimeException other -> of(StopReasons.atStart(other));
      default -> new OfflineFailure(Reason.INTERNAL, thrown.toString());
    };
  }

  private static OfflineFailure of(StartFailure failure) {
    String text = String.valueOf(failure.getMessage());
    return switch (failure.exitCode()) {
      case FATAL, UNKNOWN_FLAG, NEWER_DATA, REMOVED, NO_PERMISSION -> invalid(text);
      case DAMAGED_LOG, DAMAGED_STATE, IDENTITY_LOST, OTHER_HISTORY ->
          new OfflineFailure(Reason.DAMAGED, text);
      case DISK_FULL ->
          new OfflineFailure(
              Reason.DISK_FULL, text + "; the disk is full: free space, or use a larger one");
      case INTERNAL, OUT_OF_MEMORY ->
          new OfflineFailure(Reason.INTERNAL, String.valueOf(failure.getCause()));
      case DISK_FAILED, CANNOT_LISTEN, GRACEFUL, BROKEN_INSTALLATION ->
          new OfflineFailure(Reason.INTERNAL, text);
    };
  }

  /// This failure, for a directory that changed while it was read.
  OfflineFailure whileRunning() {
    return new OfflineFailure(
        Reason.INTERNAL,
        "the member is running, and its files may have changed meanwhile; try again, or stop it: "
            + text);
  }

  public Reason reason() {
    return reason;
  }

  public String text() {
    return text;
  }

  /// What `--result-file` gets.
  public ObjectNode json() {
    ObjectNode result = JsonTrees.newObject();
    result.putObject("error").put("reason", reason.text).put("message", shortened(text));
    return result;
  }

  private static String shortened(String text) {
    int bytes = JsonTrees.write(TextNode.valueOf(text)).getBytes(StandardCharsets.UTF_8).length;
    return bytes <= MAX_MESSAGE_BYTES ? text : shortened(text.substring(0, text.length() / 2));
  }
}
