package io.kvorum.node.server.api;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses and validates peer URLs.
public final class PeerUrls {
  /// A host is a name, whose letters nobody checks but a name server, or an address.
  private static final Pattern FORM =
      Pattern.compile("(?:https?|unixs?)://([\\w.~-]+|\\[[0-9A-Fa-f:.%]+\\]):(\\d{1,5})");

  private static final int MAX_PORT = 65_535;

  /// More than any member listens at; all of them stand in the log, and in every list of members.
  private static final int MAX_URLS = 100;

  /// RFC 1035, 2.3.4: 255 bytes with their length bytes.
  private static final int MAX_HOST_LENGTH = 253;

  private PeerUrls() {}

  /// The URLs, trimmed and sorted; empty if there are none or too many, or one is no
  /// `scheme://host:port`.
  static Optional<List<String>> parse(List<String> texts) {
    List<String> trimmed = texts.stream().map(String::strip).sorted().toList();
    return trimmed.isEmpty()
            || trimmed.size() > MAX_URLS
            || dialable(trimmed).size() < trimmed.size()
        ? Optional.empty()
        : Optional.of(trimmed);
  }

  /// Those of the URLs that a member can be dialled at. A log may hold others.
  public static List<URI> dialable(List<String> texts) {
    return texts.stream().flatMap(text -> dialable(text).stream()).toList();
  }

  private static Optional<URI> dialable(String text) {
    Matcher url = FORM.matcher(text);
    boolean valid =
        url.matches()
            && url.group(1).length() <= MAX_HOST_LENGTH
            && Integer.parseInt(url.group(2)) > 0
            && Integer.parseInt(url.group(2)) <= MAX_PORT;
    try {
      return valid ? Optional.of(new URI(text)) : Optional.empty();
    } catch (URISyntaxException noAddress) {
      return Optional.empty();
    }
  }
}
