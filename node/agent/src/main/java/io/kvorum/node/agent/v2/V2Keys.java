package io.kvorum.node.agent.v2;

import java.util.Optional;

/// What is known of a member's keys of API v2.
public sealed interface V2Keys {

  record None() implements V2Keys {}

  record Some() implements V2Keys {}

  record Unknown(String why) implements V2Keys {}

  /// Why these keys stop a move of the store, if they do.
  ///
  /// @param loss what would become of them, as a clause that begins with "which"
  /// @param cure the way to keep them
  default Optional<String> obstacle(String store, String loss, String cure) {
    String advice =
        "%s, or restart its members without --enable-v2 to give them up".formatted(cure);
    return switch (this) {
      case None _ -> Optional.empty();
      case Some _ -> Optional.of("%s has keys of API v2, %s; %s".formatted(store, loss, advice));
      case Unknown(String why) ->
          Optional.of(
              "%s may have keys of API v2 (%s), %s; %s".formatted(store, why, loss, advice));
    };
  }

  /// What to say after a backup that lacks these keys.
  default Optional<String> missingInBackup() {
    return obstacle(
        "the store",
        "which its member leaves out of backups",
        "upgrade all members if they run Kvorum 0.1.0, or move the keys out if they run etcd");
  }
}
