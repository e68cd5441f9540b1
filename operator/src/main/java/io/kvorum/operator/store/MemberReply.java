package io.kvorum.operator.store;

import java.util.List;

/// A member in the store's response to MemberList.
public record MemberReply(
    String id, String name, List<String> peerUrls, List<String> clientUrls, boolean learner) {}
