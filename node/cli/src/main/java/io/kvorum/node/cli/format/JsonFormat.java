package io.kvorum.node.cli.format;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.net.json.JsonObjects;
import io.kvorum.node.proto.etcd.LeaseGrantResponse;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.node.proto.etcd.LeaseLeasesResponse;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.WatchResponse;
import java.io.IOException;
import java.util.List;

/// The `json` format: one line per result, with the field names and order of etcd's Go client.
record JsonFormat(boolean hex, ConsoleOutput output) implements OutputFormat {

  @Override
  public void print(Printout result) throws ConsoleOutput.Closed {
    GoJson.print(output, json -> write(json, result));
  }

  private void write(JsonGenerator json, Printout result) throws IOException {
    switch (result) {
      case Printout.LeaseTimeToLive lease -> timeToLive(json, lease.response());
      case Printout.MemberList members -> members(json, members.response());
      case Printout.EndpointHealth healths -> {
        json.writeStartArray();
        for (Printout.Health health : healths.healths()) {
          health(json, health);
        }
        json.writeEndArray();
      }
      case Printout.EndpointStatus(var none) when none.isEmpty() -> json.writeNull();
      case Printout.EndpointHash(var none) when none.isEmpty() -> json.writeNull();
      case Printout.EndpointStatus statuses -> {
        json.writeStartArray();
        for (Printout.Status status : statuses.statuses()) {
          named(json, status.endpoint(), "Status", status.response());
        }
        json.writeEndArray();
      }
      case Printout.EndpointHash hashes -> {
        json.writeStartArray();
        for (Printout.Hash hash : hashes.hashes()) {
          named(json, hash.endpoint(), "HashKV", hash.response());
        }
        json.writeEndArray();
      }

      case Printout.DatabaseStatus status -> {
        json.writeStartObject();
        json.writeNumberField("hash", status.hash());
        json.writeNumberField("revision", status.revision());
        json.writeNumberField("totalKey", status.keys());
        json.writeNumberField("totalSize", status.bytes());
        json.writeStringField("version", status.version());
        json.writeEndObject();
      }
      case Printout.BackupHash hash -> {
        json.writeStartObject();
        json.writeNumberField("hash", hash.hash());
        json.writeNumberField("hashRevision", hash.revision());
        json.writeNumberField("compactRevision", hash.compactRevision());
        json.writeEndObject();
      }
      case Printout.Response single -> response(json, single.response());
    }
  }

  private static void response(JsonGenerator json, Message response) throws IOException {
    switch (response) {
      case WatchResponse watch -> watch(json, watch);
      case LeaseGrantResponse grant -> {
        open(json, grant.getHeader());
        json.writeNumberField("ID", grant.getID());
        json.writeNumberField("TTL", grant.getTTL());
        json.writeStringField("Error", grant.getError());
        json.writeEndObject();
      }
      case LeaseKeepAliveResponse alive -> {
        open(json, alive.getHeader());
        json.writeNumberField("ID", alive.getID());
        json.writeNumberField("TTL", alive.getTTL());
        json.writeEndObject();
      }
      case LeaseLeasesResponse leases -> {
        open(json, leases.getHeader());
        json.writeArrayFieldStart("leases");
        for (var lease : leases.getLeasesList()) {
          json.writeStartObject();
          json.writeNumberField("id", lease.getID());
          json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
      }
      case Message _ -> GoJson.writeMessage(json, response);
    }
  }

  /// Begins an object and inlines the header's fields, as Go does for an embedded struct.
  private static void open(JsonGenerator json, ResponseHeader header) throws IOException {
    json.writeStartObject();
    GoJson.writeFields(json, header);
  }

  private static void watch(JsonGenerator json, WatchResponse response) throws IOException {
    json.writeStartObject();
    json.writeFieldName("Header");
    GoJson.writeMessage(json, response.getHeader());
    json.writeFieldName("Events");
    json.writeStartArray();
    for (Message event : response.getEventsList()) {
      GoJson.writeMessage(json, event);
    }
    json.writeEndArray();
    json.writeNumberField("CompactRevision", response.getCompactRevision());
    json.writeBooleanField("Canceled", response.getCanceled());
    json.writeBooleanField("Created", response.getCreated());
    json.writeEndObject();
  }

  private static void timeToLive(JsonGenerator json, LeaseTimeToLiveResponse lease)
      throws IOException {
    open(json, lease.getHeader());
    json.writeNumberField("id", lease.getID());
    json.writeNumberField("ttl", lease.getTTL());
    json.writeNumberField("granted-ttl", lease.getGrantedTTL());
    json.writeFieldName("keys");
    if (lease.getKeysCount() == 0) {
      json.writeNull();
    } else {
      json.writeStartArray();
      for (ByteString key : lease.getKeysList()) {
        json.writeBinary(key.toByteArray());
      }
      json.writeEndArray();
    }
    json.writeEndObject();
  }

  /// With `--hex`, IDs are hexadecimal strings.
  private void members(JsonGenerator json, MemberListResponse response) throws IOException {
    if (!hex) {
      GoJson.writeMessage(json, response);
      return;
    }
    ResponseHeader header = response.getHeader();
    json.writeStartObject();
    json.writeObjectFieldStart("header");
    json.writeStringField("cluster_id", Long.toHexString(header.getClusterId()));
    json.writeStringField("member_id", Long.toHexString(header.getMemberId()));
    json.writeFieldName("raft_term");
    json.writeNumber(Long.toUnsignedString(header.getRaftTerm()));
    json.writeEndObject();
    json.writeArrayFieldStart("members");
    for (Member member : response.getMembersList()) {
      json.writeStartObject();
      json.writeStringField("ID", Long.toHexString(member.getID()));
      json.writeStringField("name", member.getName());
      urls(json, "peerURLs", member.getPeerURLsList());
      urls(json, "clientURLs", member.getClientURLsList());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  private static void urls(JsonGenerator json, String name, List<String> urls) throws IOException {
    if (urls.isEmpty()) {
      json.writeNullField(name);
    } else {
      JsonObjects.writeStringsField(json, name, urls);
    }
  }

  private static void health(JsonGenerator json, Printout.Health health) throws IOException {
    json.writeStartObject();
    json.writeStringField("endpoint", health.endpoint());
    json.writeBooleanField("health", health.healthy());
    json.writeStringField("took", GoText.duration(health.tookNanos()));
    if (!health.error().isEmpty()) {
      json.writeStringField("error", health.error());
    }
    json.writeEndObject();
  }

  private static void named(JsonGenerator json, String endpoint, String name, Message response)
      throws IOException {
    json.writeStartObject();
    json.writeStringField("Endpoint", endpoint);
    json.writeFieldName(name);
    GoJson.writeMessage(json, response);
    json.writeEndObject();
  }
}
