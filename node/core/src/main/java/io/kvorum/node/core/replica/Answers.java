package io.kvorum.node.core.replica;

/// Delivers answers to callers.
public interface Answers {
  void answer(Caller caller, Answer answer);
}
