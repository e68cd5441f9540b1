package io.kvorum.suite.kubernetes;

import io.kvorum.testkit.Program;
import java.io.Closeable;
import java.util.List;
import java.util.regex.Pattern;

/// Every state of the objects of one of Kvorum's kinds. It outlasts restarts of the API server.
final class StatusWatch implements Closeable {
  private static final String STALLED = "{.status.conditions[?(@.type==\"Stalled\")].%s}";
  private static final String SEPARATOR = " | ";

  /// A message may have several lines, so another mark ends a row.
  private static final String END = " |end\n";

  private static final String ROW =
      String.join(
              SEPARATOR,
              "{.metadata.name}",
              "{.status.phase}",
              STALLED.formatted("status"),
              STALLED.formatted("reason") + ": " + STALLED.formatted("message"))
          + END;

  /// @param why the reason and the message of the condition `Stalled`
  record State(String name, String phase, boolean stalled, String why) {
    static State of(String row) {
      String[] cells = row.split(Pattern.quote(SEPARATOR), 4);
      return new State(cells[0], cells[1], cells[2].equals("True"), cells[3]);
    }
  }

  final String kind;
  private final Kubernetes kubernetes;
  private Program kubectl;
  private int readCharacters;

  StatusWatch(Kubernetes kubernetes, String kind) {
    this.kubernetes = kubernetes;
    this.kind = kind;
    this.kubectl = watch();
  }

  private Program watch() {
    return kubernetes.start("get", kind, "--watch", "--output=jsonpath=" + ROW);
  }

  /// Returns the states since the last call. A watch that has ended starts again with the present
  /// states.
  synchronized List<State> take() {
    boolean ended = !kubectl.isAlive();
    String unread = kubectl.output().substring(readCharacters);
    List<String> pieces = List.of(unread.split(Pattern.quote(END), -1));
    readCharacters += unread.length() - pieces.getLast().length();
    if (ended) {
      kubectl.close();
      kubectl = watch();
      readCharacters = 0;
    }
    return pieces.subList(0, pieces.size() - 1).stream().map(State::of).toList();
  }

  @Override
  public synchronized void close() {
    kubectl.close();
  }
}
