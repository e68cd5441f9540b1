package io.kvorum.node.server.cluster.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.node.core.health.HealthState;
import io.kvorum.node.core.health.Report;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.node.core.raft.Message;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.replica.MembershipRejection;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.proto.peer.Append;
import io.kvorum.node.proto.peer.AppendAccepted;
import io.kvorum.node.proto.peer.AppendRejected;
import io.kvorum.node.proto.peer.ChangeRejected;
import io.kvorum.node.proto.peer.Commit;
import io.kvorum.node.proto.peer.Envelope;
import io.kvorum.node.proto.peer.Forward;
import io.kvorum.node.proto.peer.ForwardMembership;
import io.kvorum.node.proto.peer.HealthReport;
import io.kvorum.node.proto.peer.Heartbeat;
import io.kvorum.node.proto.peer.HeartbeatReply;
import io.kvorum.node.proto.peer.HigherTerm;
import io.kvorum.node.proto.peer.InstallSnapshot;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.NotProposed;
import io.kvorum.node.proto.peer.Position;
import io.kvorum.node.proto.peer.PreVoteReply;
import io.kvorum.node.proto.peer.PreVoteRequest;
import io.kvorum.node.proto.peer.ReadIndexReply;
import io.kvorum.node.proto.peer.ReadIndexRequest;
import io.kvorum.node.proto.peer.SnapshotFailed;
import io.kvorum.node.proto.peer.TimeoutNow;
import io.kvorum.node.proto.peer.VoteReply;
import io.kvorum.node.proto.peer.VoteRequest;
import io.kvorum.node.server.status.ClientLoad;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Converts messages between members to and from protobuf. Outgoing entries and commands are
/// shared, not copied.
final class PeerCodec {
  private static final List<HealthState.Step> STEPS = List.of(HealthState.Step.values());

  private PeerCodec() {}

  static Envelope write(PeerMessage message) {
    var envelope = Envelope.newBuilder();
    switch (message) {
      case PeerMessage.Consensus(Message consensus) -> write(envelope, consensus);
      case PeerMessage.Forward(long session, long sequence, long term, List<byte[]> commands) -> {
        var forward = Forward.newBuilder().setSession(session).setSequence(sequence).setTerm(term);
        commands.forEach(command -> forward.addCommands(shared(command)));
        envelope.setForward(forward);
      }
      case PeerMessage.ForwardMembership(long session, long sequence, long term, byte[] change) ->
          envelope.setForwardMembership(
              ForwardMembership.newBuilder()
                  .setSession(session)
                  .setSequence(sequence)
                  .setTerm(term)
                  .setChange(shared(change)));
      case PeerMessage.NotProposed(long sequence, List<Long> ids) ->
          envelope.setNotProposed(
              NotProposed.newBuilder().setSequence(sequence).addAllRequestIds(ids));
      case PeerMessage.ChangeRejected(long requestId, MembershipRejection reason) ->
          envelope.setChangeRejected(
              ChangeRejected.newBuilder().setRequestId(requestId).setReason(reason.name()));
      case PeerMessage.SnapshotFailed _ ->
          envelope.setSnapshotFailed(SnapshotFailed.getDefaultInstance());
    }
    return envelope.build();
  }

  private static void write(Envelope.Builder envelope, Message message) {
    long term = message.term();
    switch (message) {
      case Message.PreVoteRequest(_, LogPosition last, LogPosition committed) ->
          envelope.setPreVoteRequest(
              PreVoteRequest.newBuilder()
                  .setTerm(term)
                  .setLast(position(last))
                  .setCommitted(position(committed)));
      case Message.PreVoteReply(_, boolean granted, LogPosition committed) ->
          envelope.setPreVoteReply(
              PreVoteReply.newBuilder()
                  .setTerm(term)
                  .setGranted(granted)
                  .setCommitted(position(committed)));
      case Message.VoteRequest(_, LogPosition last, boolean transfer) ->
          envelope.setVoteRequest(
              VoteRequest.newBuilder().setTerm(term).setLast(position(last)).setTransfer(transfer));
      case Message.VoteReply(_, boolean granted) ->
          envelope.setVoteReply(VoteReply.newBuilder().setTerm(term).setGranted(granted));
      case Message.Append append -> envelope.setAppend(append(append));
      case Message.AppendAccepted(_, long match) ->
          envelope.setAppendAccepted(AppendAccepted.newBuilder().setTerm(term).setMatch(match));
      case Message.AppendRejected(_, long rejected, LogPosition hint) ->
          envelope.setAppendRejected(
              AppendRejected.newBuilder()
                  .setTerm(term)
                  .setRejected(rejected)
                  .setHint(position(hint)));
      case Message.Heartbeat(_, long commit, long round) ->
          envelope.setHeartbeat(
              Heartbeat.newBuilder().setTerm(term).setCommit(commit).setRound(round));
      case Message.HeartbeatReply(_, long round) ->
          envelope.setHeartbeatReply(HeartbeatReply.newBuilder().setTerm(term).setRound(round));
      case Message.Commit(_, long commit) ->
          envelope.setCommit(Commit.newBuilder().setTerm(term).setCommit(commit));
      case Message.InstallSnapshot(_, Snapshot snapshot) ->
          envelope.setInstallSnapshot(
              InstallSnapshot.newBuilder()
                  .setTerm(term)
                  .setPosition(position(snapshot.position()))
                  .addAllVoters(ids(snapshot.membership().voters()))
                  .addAllLearners(ids(snapshot.membership().learners())));
      case Message.TimeoutNow(_, long commit) ->
          envelope.setTimeoutNow(TimeoutNow.newBuilder().setTerm(term).setCommit(commit));
      case Message.ReadIndexRequest(_, long contextId) ->
          envelope.setReadIndexRequest(
              ReadIndexRequest.newBuilder().setTerm(term).setContextId(contextId));
      case Message.ReadIndexReply(_, long contextId, long index) ->
          envelope.setReadIndexReply(
              ReadIndexReply.newBuilder().setTerm(term).setContextId(contextId).setIndex(index));
      case Message.HigherTerm _ -> envelope.setHigherTerm(HigherTerm.newBuilder().setTerm(term));
    }
  }

  private static Append append(Message.Append append) {
    var written =
        Append.newBuilder()
            .setTerm(append.term())
            .setPrevious(position(append.previous()))
            .setCommit(append.commit());
    for (Entry entry : append.entries()) {
      written.addEntries(
          io.kvorum.node.proto.peer.Entry.newBuilder()
              .setTerm(entry.term())
              .setIndex(entry.index())
              .setType(entry.type().code())
              .setData(shared(entry.data())));
    }
    return written.build();
  }

  static HealthReport writeReport(Report report) {
    Report.Echo echo = report.echo();
    return HealthReport.newBuilder()
        .setStep(STEPS.indexOf(report.step()))
        .setReadyVoters(report.readyVoters())
        .setCutOff(report.cutOff())
        .setApplied(report.applied())
        .setDelay(report.delay())
        .setWaiting(report.waiting())
        .setOutOfRoom(report.outOfRoom())
        .setProbed(report.probed())
        .setWriteBytes(report.writeBytes())
        .setSession(echo.sent().session())
        .setSent(echo.sent().millis())
        .setEchoedSession(echo.received().session())
        .setEchoedSent(echo.received().millis())
        .setHeld(echo.heldMillis())
        .build();
  }

  /// The load in a batch that has one, or has a health report.
  static int readLoad(MessageBatch sign) {
    return sign.hasWarmCallsPerSecond() ? sign.getWarmCallsPerSecond() : ClientLoad.UNKNOWN;
  }

  static Report readReport(HealthReport report) {
    return new Report(
        STEPS.get(Math.clamp(report.getStep(), 0, STEPS.size() - 1)),
        report.getReadyVoters(),
        report.getCutOff(),
        report.getApplied(),
        report.getDelay(),
        report.getWaiting(),
        report.getOutOfRoom(),
        report.getProbed(),
        report.getWriteBytes(),
        new Report.Echo(
            new Report.Stamp(report.getSession(), report.getSent()),
            new Report.Stamp(report.getEchoedSession(), report.getEchoedSent()),
            report.getHeld()));
  }

  private static ByteString shared(byte[] bytes) {
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  static Position position(LogPosition position) {
    return Position.newBuilder().setTerm(position.term()).setIndex(position.index()).build();
  }

  static List<Long> ids(List<MemberId> members) {
    return members.stream().map(MemberId::value).toList();
  }

  /// Decodes a message.
  ///
  /// @throws IllegalArgumentException if it is invalid or unknown to this version
  static PeerMessage read(Envelope envelope) {
    try {
      return readBody(envelope);
    } catch (Invariant.Violation impossible) {
      // The sender violated the invariant. This member's state is unaffected.
      throw new IllegalArgumentException(impossible.getMessage(), impossible);
    }
  }

  private static PeerMessage readBody(Envelope envelope) {
    return switch (envelope.getBodyCase()) {
      case FORWARD -> read(envelope.getForward());
      case FORWARD_MEMBERSHIP -> {
        ForwardMembership forward = envelope.getForwardMembership();
        yield new PeerMessage.ForwardMembership(
            forward.getSession(),
            forward.getSequence(),
            forward.getTerm(),
            forward.getChange().toByteArray());
      }
      case NOT_PROPOSED ->
          new PeerMessage.NotProposed(
              envelope.getNotProposed().getSequence(),
              List.copyOf(envelope.getNotProposed().getRequestIdsList()));
      case CHANGE_REJECTED ->
          new PeerMessage.ChangeRejected(
              envelope.getChangeRejected().getRequestId(),
              MembershipRejection.valueOf(envelope.getChangeRejected().getReason()));
      case SNAPSHOT_FAILED -> new PeerMessage.SnapshotFailed();
      case PRE_VOTE_REQUEST,
          PRE_VOTE_REPLY,
          VOTE_REQUEST,
          VOTE_REPLY,
          APPEND,
          APPEND_ACCEPTED,
          APPEND_REJECTED,
          HEARTBEAT,
          HEARTBEAT_REPLY,
          COMMIT,
          INSTALL_SNAPSHOT,
          TIMEOUT_NOW,
          READ_INDEX_REQUEST,
          READ_INDEX_REPLY,
          HIGHER_TERM,
          BODY_NOT_SET ->
          new PeerMessage.Consensus(readConsensus(envelope));
    };
  }

  private static Message readConsensus(Envelope envelope) {
    return switch (envelope.getBodyCase()) {
      case PRE_VOTE_REQUEST -> {
        PreVoteRequest request = envelope.getPreVoteRequest();
        yield new Message.PreVoteRequest(
            request.getTerm(), position(request.getLast()), position(request.getCommitted()));
      }
      case PRE_VOTE_REPLY -> {
        PreVoteReply reply = envelope.getPreVoteReply();
        yield new Message.PreVoteReply(
            reply.getTerm(), reply.getGranted(), position(reply.getCommitted()));
      }
      case VOTE_REQUEST -> {
        VoteRequest request = envelope.getVoteRequest();
        yield new Message.VoteRequest(
            request.getTerm(), position(request.getLast()), request.getTransfer());
      }
      case VOTE_REPLY -> {
        VoteReply reply = envelope.getVoteReply();
        yield new Message.VoteReply(reply.getTerm(), reply.getGranted());
      }
      case APPEND -> read(envelope.getAppend());
      case APPEND_ACCEPTED -> {
        AppendAccepted accepted = envelope.getAppendAccepted();
        yield new Message.AppendAccepted(accepted.getTerm(), accepted.getMatch());
      }
      case APPEND_REJECTED -> {
        AppendRejected rejected = envelope.getAppendRejected();
        yield new Message.AppendRejected(
            rejected.getTerm(), rejected.getRejected(), position(rejected.getHint()));
      }
      case HEARTBEAT -> {
        Heartbeat heartbeat = envelope.getHeartbeat();
        yield new Message.Heartbeat(
            heartbeat.getTerm(), heartbeat.getCommit(), heartbeat.getRound());
      }
      case HEARTBEAT_REPLY -> {
        HeartbeatReply reply = envelope.getHeartbeatReply();
        yield new Message.HeartbeatReply(reply.getTerm(), reply.getRound());
      }
      case COMMIT ->
          new Message.Commit(envelope.getCommit().getTerm(), envelope.getCommit().getCommit());
      case INSTALL_SNAPSHOT -> {
        InstallSnapshot install = envelope.getInstallSnapshot();
        yield new Message.InstallSnapshot(
            install.getTerm(),
            new Snapshot(
                position(install.getPosition()),
                membership(install.getVotersList(), install.getLearnersList())));
      }
      case TIMEOUT_NOW ->
          new Message.TimeoutNow(
              envelope.getTimeoutNow().getTerm(), envelope.getTimeoutNow().getCommit());
      case READ_INDEX_REQUEST -> {
        ReadIndexRequest request = envelope.getReadIndexRequest();
        yield new Message.ReadIndexRequest(request.getTerm(), request.getContextId());
      }
      case READ_INDEX_REPLY -> {
        ReadIndexReply reply = envelope.getReadIndexReply();
        yield new Message.ReadIndexReply(reply.getTerm(), reply.getContextId(), reply.getIndex());
      }
      case HIGHER_TERM -> new Message.HigherTerm(envelope.getHigherTerm().getTerm());
      case FORWARD,
          FORWARD_MEMBERSHIP,
          NOT_PROPOSED,
          CHANGE_REJECTED,
          SNAPSHOT_FAILED,
          BODY_NOT_SET ->
          throw new IllegalArgumentException("a peer message of an unknown type");
    };
  }

  private static PeerMessage.Forward read(Forward forward) {
    var commands = new ArrayList<byte[]>(forward.getCommandsCount());
    for (ByteString forwarded : forward.getCommandsList()) {
      byte[] command = forwarded.toByteArray();
      Optional<String> problem = CommandCodec.problem(command);
      if (problem.isPresent()) {
        throw new IllegalArgumentException("not a valid log command: " + problem.get());
      }
      commands.add(command);
    }
    return new PeerMessage.Forward(
        forward.getSession(), forward.getSequence(), forward.getTerm(), commands);
  }

  private static Message.Append read(Append append) {
    var entries = new ArrayList<Entry>(append.getEntriesCount());
    for (var entry : append.getEntriesList()) {
      entries.add(
          new Entry(
              entry.getTerm(),
              entry.getIndex(),
              EntryType.ofCode(entry.getType()),
              entry.getData().toByteArray()));
    }
    return new Message.Append(
        append.getTerm(), position(append.getPrevious()), entries, append.getCommit());
  }

  static LogPosition position(Position position) {
    return new LogPosition(position.getTerm(), position.getIndex());
  }

  static Membership membership(List<Long> voters, List<Long> learners) {
    return Membership.of(
        voters.stream().map(MemberId::new).toList(), learners.stream().map(MemberId::new).toList());
  }
}
