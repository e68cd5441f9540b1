package io.kvorum.crds;

/// The API group and version of the custom resources.
public final class Api {

  public static final String GROUP = "kvorum.io";
  public static final String VERSION = "v1alpha1";

  private Api() {}
}
