package io.kvorum.crds;

/// The API group and version of the custom resources.
public final class Api {

  public static final String GROUP = "kvorum.io";
  public static final String VERSION = "v1beta1";

  /// The version of the store that a new cluster gets. It is the project's version.
  public static final String STORE_VERSION = "0.2.0";

  /// The annotation in which a StoreOperation or StoreBackup keeps a copy of its status.
  public static final String SAVED_STATUS = "kvorum.io/saved-status";

  /// What a restore in place or a recovery raises the revision by: more than a cluster writes in a
  /// week, so that no lost revision is used again.
  public static final long DEFAULT_BUMP = 1_000_000_000;

  /// A duration as the Gateway API writes it, such as `90s` or `1h30m`.
  static final String DURATION = "^([0-9]{1,5}(h|m|s|ms)){1,4}$";

  static final String OBJECT_NAME = "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$";
  static final String NAMESPACE = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$";
  static final String CLUSTER_ID = "^[0-9a-f]{1,16}$";
  static final String TIMELINE = "^[0-9a-f]{1,16}-[1-9][0-9]{0,5}$";
  static final String TIMELINE_END = "^[0-9a-f]{1,16}-[1-9][0-9]{0,5}(/[0-9]{1,19}){2}$";
  static final String CLUSTER_ID_OR_TIMELINE = "^[0-9a-f]{1,16}(-[1-9][0-9]{0,5})?$";
  static final String TIME_ZONE = "^[A-Za-z][A-Za-z0-9_+/-]*$";

  /// A relative path. No segment starts with a dot, so it cannot leave its directory.
  static final String PATH = "^([A-Za-z0-9_][A-Za-z0-9_.=-]*(/[A-Za-z0-9_][A-Za-z0-9_.=-]*)*/?)?$";

  /// The most that a revision is raised by. It leaves room for thousands of restores.
  static final long LARGEST_BUMP = 1_000_000_000_000_000L;

  private Api() {}
}
