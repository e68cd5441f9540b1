package io.kvorum.node.server.api;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses and validates peer URLs.
public final class PeerUrls {
  /// The host is a name or an IP address. Names are checked only loosely; the rest is up to DNS.
  private static final Pattern FORM =
      Pattern.compile("(?:https?|unixs?)://([\\w.~-]+|\\[[0-9A-Fa-f:.%]+\\]):(\\d{1,5})");

  private static final int MAX_PORT = 65_535;

  /// More than any member needs. All URLs are stored in the log and in every member list.
  private static final int MAX_URLS = 100;

  /// RFC 1035, 2.3.4: 255 bytes including the length bytes.
  private static final int MAX_HOST_LENGTH = 253;

  private PeerUrls() {}

  /// Returns the URLs, trimmed and sorted. Returns empty if there are none or too many, or if one
  /// is not `scheme://host:port`.
  static Optional<List<String>> parse(List<String> texts) {
    List<String> trimmed = texts.stream().map(String::strip).sorted().toList();
    return trimmed.isEmpty()
            || trimmed.size() > MAX_URLS
            || dialable(trimmed).size() < trimmed.size()
        ? Optional.empty()
        : Optional.of(trimmed);
  }

  /// Returns the URLs that can be dialled. An existing log may contain invalid ones.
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
