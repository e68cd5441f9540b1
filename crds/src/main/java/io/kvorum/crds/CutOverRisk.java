package io.kvorum.crds;

/// What the preflight check rejects, unless `cutOver.accept` has it.
public enum CutOverRisk implements ApiName {
  SPLIT_BRAIN,
  UNCHECKED_SOURCE,
  CLIENT_IMPACT,
  WEAK_FENCE,
  SINGLE_NODE;

  /// The plugin's parser takes this spelling.
  @Override
  public String toString() {
    return text();
  }
}
