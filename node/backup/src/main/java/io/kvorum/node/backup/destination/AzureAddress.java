package io.kvorum.node.backup.destination;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A container of an Azure storage account, and a directory in it.
///
/// @param prefix empty, or ends with `/`
record AzureAddress(String account, String container, String prefix) {

  static final String SCHEME = "azure://";

  private static final Pattern URI =
      Pattern.compile(SCHEME + "([a-z0-9]{3,24})/([a-z0-9][a-z0-9-]{2,62})(/[^?]*|)");

  /// The error does not quote the address, which may end in a SAS token.
  static AzureAddress parse(String uri) {
    Matcher parts = URI.matcher(uri);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "write an address in Azure as azure://ACCOUNT/CONTAINER/PREFIX, without a host or a query");
    }
    String path = parts.group(3).replaceAll("^/+|/+$", "");
    String prefix = path.isEmpty() ? "" : ObjectNames.checked(path) + "/";
    return new AzureAddress(parts.group(1), parts.group(2), prefix);
  }

  String blob(String name) {
    return prefix + ObjectNames.checked(name);
  }

  String uri(String name) {
    String directory = SCHEME + account + "/" + container + "/" + prefix;
    return name.isEmpty() ? directory.substring(0, directory.length() - 1) : directory + name;
  }
}
