package io.kvorum.node.cli.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.etcd.LeaseGrantResponse;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.node.proto.etcd.LeaseLeasesResponse;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.WatchResponse;
import java.util.List;

/// The `json` format: one line per result, with the field names and order of etcd's Go client.
record JsonFormat(boolean hex, ConsoleOutput output) implements OutputFormat {

  @Override
  public void print(Printout result) throws ConsoleOutput.Closed {
    var json = new GoJsonWriter(output);
    switch (result) {
      case Printout.LeaseTimeToLive lease -> timeToLive(json, lease.response());
      case Printout.MemberList members -> members(json, members.response());
      case Printout.EndpointHealth healths -> {
        json.beginList();
        for (Printout.Health health : healths.healths()) {
          health(json, health);
        }
        json.endList();
      }
      case Printout.EndpointStatus(var none) when none.isEmpty() -> json.nothing();
      case Printout.EndpointHash(var none) when none.isEmpty() -> json.nothing();
      case Printout.EndpointStatus statuses -> {
        json.beginList();
        for (Printout.Status status : statuses.statuses()) {
          named(json, status.endpoint(), "Status", status.response());
        }
        json.endList();
      }
      case Printout.EndpointHash hashes -> {
        json.beginList();
        for (Printout.Hash hash : hashes.hashes()) {
          named(json, hash.endpoint(), "HashKV", hash.response());
        }
        json.endList();
      }

      case Printout.DatabaseStatus status -> {
        json.begin().name("hash").number(status.hash());
        json.name("revision").number(status.revision());
        json.name("totalKey").number(status.keys());
        json.name("totalSize").number(status.bytes());
        json.name("version").text(status.version()).end();
      }
      case Printout.BackupHash hash -> {
        json.begin().name("hash").number(hash.hash());
        json.name("hashRevision").number(hash.revision());
        json.name("compactRevision").number(hash.compactRevision()).end();
      }
      case Printout.Response single -> response(json, single.response());
    }
    output.line("");
  }

  private static void response(GoJsonWriter json, Message response) throws ConsoleOutput.Closed {
    switch (response) {
      case WatchResponse watch -> watch(json, watch);
      case LeaseGrantResponse grant -> {
        open(json, grant.getHeader());
        json.name("ID").number(grant.getID()).name("TTL").number(grant.getTTL());
        json.name("Error").text(grant.getError()).end();
      }
      case LeaseKeepAliveResponse alive -> {
        open(json, alive.getHeader());
        json.name("ID").number(alive.getID()).name("TTL").number(alive.getTTL()).end();
      }
      case LeaseLeasesResponse leases -> {
        open(json, leases.getHeader());
        json.name("leases").beginList();
        for (var lease : leases.getLeasesList()) {
          json.item().begin().name("id").number(lease.getID()).end();
        }
        json.endList().end();
      }
      case Message _ -> json.message(response);
    }
  }

  /// Begins an object and inlines the header's fields, as Go does for an embedded struct.
  private static void open(GoJsonWriter json, ResponseHeader header) throws ConsoleOutput.Closed {
    json.begin().fields(header);
  }

  private static void watch(GoJsonWriter json, WatchResponse response) throws ConsoleOutput.Closed {
    json.begin().name("Header").message(response.getHeader());
    json.name("Events");
    json.beginList();
    for (Message event : response.getEventsList()) {
      json.item().message(event);
    }
    json.endList();
    json.name("CompactRevision").number(response.getCompactRevision());
    json.name("Canceled").bool(response.getCanceled());
    json.name("Created").bool(response.getCreated());
    json.end();
  }

  private static void timeToLive(GoJsonWriter json, LeaseTimeToLiveResponse lease)
      throws ConsoleOutput.Closed {
    open(json, lease.getHeader());
    json.name("id").number(lease.getID());
    json.name("ttl").number(lease.getTTL());
    json.name("granted-ttl").number(lease.getGrantedTTL());
    json.name("keys");
    if (lease.getKeysCount() == 0) {
      json.nothing();
    } else {
      json.beginList();
      for (ByteString key : lease.getKeysList()) {
        json.item().bytes(key);
      }
      json.endList();
    }
    json.end();
  }

  /// With `--hex`, IDs are hexadecimal strings.
  private void members(GoJsonWriter json, MemberListResponse response) throws ConsoleOutput.Closed {
    if (!hex) {
      json.message(response);
      return;
    }
    ResponseHeader header = response.getHeader();
    json.begin().name("header").begin();
    json.name("cluster_id").text(Long.toHexString(header.getClusterId()));
    json.name("member_id").text(Long.toHexString(header.getMemberId()));
    json.name("raft_term").unsigned(header.getRaftTerm());
    json.end().name("members").beginList();
    for (Member member : response.getMembersList()) {
      json.item().begin();
      json.name("ID").text(Long.toHexString(member.getID()));
      json.name("name").text(member.getName());
      urls(json.name("peerURLs"), member.getPeerURLsList());
      urls(json.name("clientURLs"), member.getClientURLsList());
      json.end();
    }
    json.endList().end();
  }

  private static void urls(GoJsonWriter json, List<String> urls) throws ConsoleOutput.Closed {
    if (urls.isEmpty()) {
      json.nothing();
      return;
    }
    json.beginList();
    for (String url : urls) {
      json.item().text(url);
    }
    json.endList();
  }

  private static void health(GoJsonWriter json, Printout.Health health)
      throws ConsoleOutput.Closed {
    json.item().begin();
    json.name("endpoint").text(health.endpoint());
    json.name("health").bool(health.healthy());
    json.name("took").text(GoText.duration(health.tookNanos()));
    if (!health.error().isEmpty()) {
      json.name("error").text(health.error());
    }
    json.end();
  }

  private static void named(GoJsonWriter json, String endpoint, String name, Message response)
      throws ConsoleOutput.Closed {
    json.item().begin().name("Endpoint").text(endpoint);
    json.name(name).message(response).end();
  }
}
