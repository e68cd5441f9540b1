package io.kvorum.node.backup.destination;

/// The rule for names. A name may come from a manifest that somebody altered, so none may lead out
/// of its destination.
final class ObjectNames {

  private ObjectNames() {}

  static String checked(String name) {
    for (String part : name.split("/", -1)) {
      if (part.isEmpty() || part.equals(".") || part.equals("..")) {
        throw new IllegalArgumentException(
            "\"%s\" is no name of an object: a part of it is empty, \".\" or \"..\""
                .formatted(name));
      }
    }
    return name;
  }
}
