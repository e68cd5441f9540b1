package io.kvorum.crds;

/// What the preflight check rejects, unless `cutOver.accept` has it.
public enum CutOverRisk implements ApiName {
  SPLIT_BRAIN,
  UNVERIFIED_SOURCE,
  CONTROLLED_OBJECT,
  MEMBER_REMOVAL,
  DIRECT_CLIENTS,
  UNSTABLE_ENDPOINTS,
  LIVENESS_PROBE,
  CLIENT_ENCRYPTION,
  SMALLER_LIMITS,
  AUTHENTICATION,
  UNSUPPORTED_POD_SPEC,
  WEAK_FENCE,
  SINGLE_NODE;

  /// The plugin's parser takes this spelling.
  @Override
  public String toString() {
    return text();
  }
}
