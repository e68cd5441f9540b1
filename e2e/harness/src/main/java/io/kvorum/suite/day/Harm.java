package io.kvorum.suite.day;

/// One bad thing that an application saw.
public record Harm(String library, Kind kind, String detail) {

  public enum Kind {
    ERROR,
    LOST_SESSION,
    ENDED_WATCH,
    MISSED_EVENT
  }
}
