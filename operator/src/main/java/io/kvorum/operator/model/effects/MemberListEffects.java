package io.kvorum.operator.model.effects;

import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.Step;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// What steps make of the member list, if the store accepts them.
public final class MemberListEffects {
  private MemberListEffects() {}

  public static List<MemberListEntry> apply(List<MemberListEntry> list, Step.OfMemberList step) {
    return switch (step) {
      case Step.AddLearner(var member, var url, var _) ->
          Stream.concat(
                  list.stream(),
                  Stream.of(new MemberListEntry(member, "", url, true, Effects.NOT_RUNNING)))
              .toList();
      case Step.Promote(var _, var id, var _) ->
          change(list, id, e -> new MemberListEntry(id, e.name(), e.peerUrl(), false, e.health()));
      case Step.UpdatePeerUrl(var _, var id, var url, var _) ->
          change(list, id, e -> new MemberListEntry(id, e.name(), url, e.learner(), e.health()));
      case Step.RemoveMember remove ->
          list.stream().filter(entry -> !entry.id().equals(remove.id())).toList();
    };
  }

  private static List<MemberListEntry> change(
      List<MemberListEntry> list, String id, UnaryOperator<MemberListEntry> change) {
    return list.stream().map(entry -> entry.id().equals(id) ? change.apply(entry) : entry).toList();
  }
}
