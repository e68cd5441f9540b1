package io.kvorum.node.ctl.v2;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.cli.flags.ShellWords;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.ctl.v2.V2Client.Request;
import io.kvorum.node.ctl.v3.MemberCommands;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;

/// The `member` commands of API v2.
final class V2MemberCommands {

  static final List<V2Subcommand> ALL =
      List.of(
          V2Subcommand.of("member list", "list the members", V2MemberCommands::list),
          V2Subcommand.of(
              "member add NAME PEER_URL",
              "add a member and print the settings to start it with",
              V2MemberCommands::add),
          V2Subcommand.of("member remove ID", "remove a member", V2MemberCommands::remove),
          V2Subcommand.of(
              "member update ID PEER_URLS",
              "change a member's peer URLs",
              V2MemberCommands::update));

  private V2MemberCommands() {}

  private static void list(V2Invocation invocation) throws ClientFailure, IOException {
    ConsoleOutput output = invocation.console().output();
    try (V2Client client = invocation.client()) {
      List<V2Member> members = client.members();
      String leader = leader(client);
      for (V2Member member : members) {
        String peers = " peerURLs=" + String.join(",", member.peerUrls());
        output.line(
            member.name().isEmpty()
                ? member.id() + "[unstarted]:" + peers
                : "%s: name=%s%s clientURLs=%s isLeader=%s"
                    .formatted(
                        member.id(),
                        member.name(),
                        peers,
                        String.join(",", member.clientUrls()),
                        member.id().equals(leader)));
      }
    }
  }

  private static String leader(V2Client client) throws ClientFailure, ConsoleOutput.Closed {
    HttpResponse<String> response = client.send(Request.get("/v2/members/leader"), true);
    if (response.statusCode() != 200) {
      throw ClientFailure.error("Failed to get leader: " + V2Client.rejection(response));
    }
    return V2Member.of(JsonTrees.parseObject(response.body())).id();
  }

  private static void add(V2Invocation invocation) throws ClientFailure, IOException {
    if (invocation.arguments().size() != 2) {
      throw ClientFailure.error("Provide a name and a single member peerURL");
    }
    String name = invocation.text(0);
    try (V2Client client = invocation.client()) {
      HttpResponse<String> response =
          done(
              client.send(
                  Request.json("POST", "/v2/members", body(List.of(invocation.text(1)))), true));
      String id = V2Member.of(JsonTrees.parseObject(response.body())).id();
      var cluster = new ArrayList<String>();
      for (V2Member member : client.members()) {
        String known = member.id().equals(id) ? name : member.name();
        member.peerUrls().forEach(url -> cluster.add(known + "=" + url));
      }
      ConsoleOutput output = invocation.console().output();
      // This line is often pasted together with the settings.
      String shown = name.matches("[\\w.-]*") ? name : ShellWords.quote(name);
      output.line("Added member named %s with ID %s to cluster".formatted(shown, id));
      output.line("");
      output.line("ETCD_NAME=" + ShellWords.quote(name));
      output.line("ETCD_INITIAL_CLUSTER=" + ShellWords.quote(String.join(",", cluster)));
      output.line("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
    }
  }

  private static void remove(V2Invocation invocation) throws ClientFailure, IOException {
    if (invocation.arguments().size() != 1) {
      throw ClientFailure.error("Provide a single member ID");
    }
    String id = invocation.text(0);
    try (V2Client client = invocation.client()) {
      List<V2Member> members = client.members();
      for (V2Member member : members) {
        if (member.name().equals(id)) {
          throw ClientFailure.error(
              "a member is named %s; members are removed by their ID: etcdctl member remove %s"
                  .formatted(id, member.id()));
        }
      }
      if (members.stream().noneMatch(member -> member.id().equals(id))) {
        throw ClientFailure.error(
            "Couldn't find a member in the cluster with an ID of " + id + ".");
      }
      done(client.send(Request.json("DELETE", "/v2/members/" + id, ""), true));
      invocation.console().output().line("Removed member " + id + " from cluster");
    }
  }

  private static void update(V2Invocation invocation) throws ClientFailure, IOException {
    if (invocation.arguments().size() != 2) {
      throw ClientFailure.error(
          "Provide an ID and a list of comma separated peerURL (0xabcd"
              + " http://example.com,http://example1.com)");
    }
    String id = invocation.text(0);
    List<String> urls = MemberCommands.checked(invocation.text(1));
    try (V2Client client = invocation.client()) {
      done(client.send(Request.json("PUT", "/v2/members/" + id, body(urls)), true));
      invocation.console().output().line("Updated member with ID " + id + " in cluster");
    }
  }

  private static String body(List<String> peerUrls) {
    ObjectNode body = JsonTrees.newObject();
    peerUrls.forEach(body.putArray("peerURLs")::add);
    return JsonTrees.write(body);
  }

  private static HttpResponse<String> done(HttpResponse<String> response) throws ClientFailure {
    if (response.statusCode() / 100 != 2) {
      throw ClientFailure.error(V2Client.rejection(response));
    }
    return response;
  }
}
