package io.kvorum.node.ctl.v3;

import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.command.Subcommand;
import io.kvorum.node.ctl.console.ConsoleOutput;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.GoText;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.format.Printout;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberAddResponse;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberPromoteRequest;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.node.proto.etcd.MemberUpdateRequest;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/// The commands that show and change who belongs to the cluster.
public final class MemberCommands {

  private static final FlagSpec PEER_URLS =
      FlagSpec.text(
          "peer-urls", "", "where the others reach it: http://host:2380, comma-separated");
  private static final Pattern HOST_AND_PORT = Pattern.compile(".+:\\d+");
  private static final Set<String> SCHEMES = Set.of("http", "https", "unix", "unixs");

  public static final Subcommand LIST =
      new Subcommand(
          "member list",
          "",
          "print the members",
          "",
          List.of(
              FlagSpec.text("consistency", "l", "l: linearizable, s: what the asked member has")),
          MemberCommands::list);

  public static final Subcommand ADD =
      new Subcommand(
          "member add",
          "NAME",
          "announce a new member, and print the settings to start it with",
          "",
          List.of(PEER_URLS, FlagSpec.toggle("learner", "add it without a vote")),
          MemberCommands::add);

  public static final Subcommand REMOVE =
      new Subcommand(
          "member remove",
          "MEMBER",
          "remove a member (id in hexadecimal)",
          "",
          List.of(),
          MemberCommands::remove);

  public static final Subcommand UPDATE =
      new Subcommand(
          "member update",
          "MEMBER",
          "change where a member is reached",
          "",
          List.of(PEER_URLS),
          MemberCommands::update);

  public static final Subcommand PROMOTE =
      new Subcommand(
          "member promote",
          "MEMBER",
          "give a learner its vote",
          "",
          List.of(),
          MemberCommands::promote);

  private MemberCommands() {}

  private static void list(Invocation invocation) throws CtlFailure, IOException {
    boolean linearizable =
        switch (invocation.flags().text("consistency")) {
          case "l" -> true;
          case "s" -> false;
          default ->
              throw CtlFailure.badFeature(
                  "unknown consistency flag "
                      + GoText.quote(invocation.flags().text("consistency")));
        };
    invocation.print(new Printout.MemberList(list(invocation.client(), linearizable)));
  }

  static io.kvorum.node.proto.etcd.MemberListResponse list(Client client, boolean linearizable)
      throws CtlFailure, ConsoleOutput.Closed {
    MemberListRequest request =
        MemberListRequest.newBuilder().setLinearizable(linearizable).build();
    return client.read(channel -> ClusterGrpc.newBlockingStub(channel).memberList(request));
  }

  private static void add(Invocation invocation) throws CtlFailure, IOException {
    if (invocation.arguments().isEmpty()) {
      throw CtlFailure.badArguments("member name not provided");
    }
    if (invocation.arguments().size() > 1) {
      throw CtlFailure.badArguments("too many arguments");
    }
    String urls = peerUrls(invocation);
    MemberAddRequest request =
        MemberAddRequest.newBuilder()
            .addAllPeerURLs(checked(urls))
            .setIsLearner(invocation.flags().on("learner"))
            .build();
    MemberAddResponse response =
        invocation
            .client()
            .write(channel -> ClusterGrpc.newBlockingStub(channel).memberAdd(request));
    invocation.print(new Printout.MemberAdd(response));
    if (invocation.plain()) {
      printSettings(invocation, response, urls);
    }
  }

  private static void printSettings(Invocation invocation, MemberAddResponse response, String urls)
      throws ConsoleOutput.Closed {
    String name = invocation.argument(0);
    var cluster = new ArrayList<String>();
    for (Member member : response.getMembersList()) {
      String known = member.getID() == response.getMember().getID() ? name : member.getName();
      for (String url : member.getPeerURLsList()) {
        cluster.add(known + "=" + url);
      }
    }
    ConsoleOutput output = invocation.console().output();
    output.line("");
    output.line("ETCD_NAME=" + GoText.quote(name));
    output.line("ETCD_INITIAL_CLUSTER=" + GoText.quote(String.join(",", cluster)));
    output.line("ETCD_INITIAL_ADVERTISE_PEER_URLS=" + GoText.quote(urls));
    output.line("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
  }

  private static void remove(Invocation invocation) throws CtlFailure, IOException {
    long id = memberId(invocation);
    MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(id).build();
    invocation.print(
        new Printout.MemberRemove(
            id,
            invocation
                .client()
                .write(channel -> ClusterGrpc.newBlockingStub(channel).memberRemove(request))));
  }

  private static void update(Invocation invocation) throws CtlFailure, IOException {
    long id = memberId(invocation);
    MemberUpdateRequest request =
        MemberUpdateRequest.newBuilder()
            .setID(id)
            .addAllPeerURLs(checked(peerUrls(invocation)))
            .build();
    invocation.print(
        new Printout.MemberUpdate(
            id,
            invocation
                .client()
                .write(channel -> ClusterGrpc.newBlockingStub(channel).memberUpdate(request))));
  }

  private static void promote(Invocation invocation) throws CtlFailure, IOException {
    long id = memberId(invocation);
    MemberPromoteRequest request = MemberPromoteRequest.newBuilder().setID(id).build();
    invocation.print(
        new Printout.MemberPromote(
            id,
            invocation
                .client()
                .write(channel -> ClusterGrpc.newBlockingStub(channel).memberPromote(request))));
  }

  private static long memberId(Invocation invocation) throws CtlFailure {
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("member ID is not provided");
    }
    return switch (GoText.unsigned(invocation.argument(0), 16)) {
      case GoText.Parsed.Value value -> value.number();
      case GoText.Parsed.Wrong wrong ->
          throw CtlFailure.badArguments(
              "bad member ID arg (" + wrong.why() + "), expecting ID in Hex");
    };
  }

  private static String peerUrls(Invocation invocation) throws CtlFailure {
    String urls = invocation.flags().text("peer-urls");
    if (urls.isEmpty()) {
      throw CtlFailure.badArguments("member peer urls not provided");
    }
    return urls;
  }

  /// The URLs, each with a known scheme, a host, a port and no path.
  public static List<String> checked(String urls) throws CtlFailure {
    List<String> parts = List.of(urls.split(",", -1));
    for (String url : parts) {
      URI parsed;
      try {
        parsed = new URI(url);
      } catch (URISyntaxException e) {
        throw CtlFailure.error("URL is malformed: " + e.getMessage());
      }
      if (parsed.getScheme() == null || !SCHEMES.contains(parsed.getScheme())) {
        throw CtlFailure.error("URL scheme must be http, https, unix, or unixs: " + url);
      }
      boolean onNetwork = parsed.getScheme().startsWith("http");
      if (onNetwork && !HOST_AND_PORT.matcher(String.valueOf(parsed.getRawAuthority())).matches()) {
        throw CtlFailure.error("URL address does not have the form \"host:port\": " + url);
      }
      if (onNetwork && !parsed.getPath().isEmpty()) {
        throw CtlFailure.error("URL must not contain a path: " + url);
      }
    }
    return parts;
  }
}
