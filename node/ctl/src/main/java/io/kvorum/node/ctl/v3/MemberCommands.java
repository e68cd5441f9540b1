package io.kvorum.node.ctl.v3;

import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.ShellWords;
import io.kvorum.node.cli.format.Printout;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberAddResponse;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.MemberPromoteRequest;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.node.proto.etcd.MemberUpdateRequest;
import io.kvorum.node.proto.etcd.ResponseHeader;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The `member` commands.
public final class MemberCommands {

  private static final FlagSpec PEER_URLS =
      FlagSpec.text("peer-urls", "", "comma-separated peer URLs, such as http://host:2380");
  private static final Pattern HOST_AND_PORT = Pattern.compile(".+:\\d+");
  private static final Set<String> SCHEMES = Set.of("http", "https", "unix", "unixs");

  public static final List<Subcommand> ALL =
      List.of(
          Subcommand.of(
              "member list",
              "list the members",
              MemberCommands::list,
              KeyValueCommands.CONSISTENCY),
          Subcommand.of(
              "member add NAME",
              "add a member and print the settings to start it with",
              MemberCommands::add,
              PEER_URLS,
              FlagSpec.toggle("learner", "add it as a learner (non-voting member)")),
          Subcommand.of(
              "member remove ID", "remove a member (hexadecimal ID)", MemberCommands::remove),
          Subcommand.of(
              "member update ID", "change a member's peer URLs", MemberCommands::update, PEER_URLS),
          Subcommand.of(
              "member promote ID", "promote a learner to a voter", MemberCommands::promote));

  private MemberCommands() {}

  private static void list(Invocation invocation) throws ClientFailure, IOException {
    boolean linearizable = KeyValueCommands.isLinearizable(invocation.flags());
    invocation.print(new Printout.MemberList(list(invocation.client(), linearizable)));
  }

  static MemberListResponse list(Client client, boolean linearizable)
      throws ClientFailure, ConsoleOutput.Closed {
    var request = MemberListRequest.newBuilder().setLinearizable(linearizable).build();
    return client.read(ClusterGrpc.getMemberListMethod(), request);
  }

  private static void add(Invocation invocation) throws ClientFailure, IOException {
    if (invocation.arguments().isEmpty()) {
      throw ClientFailure.badArguments("member name not provided");
    }
    if (invocation.arguments().size() > 1) {
      throw ClientFailure.badArguments("too many arguments");
    }
    String urls = peerUrls(invocation);
    var request =
        MemberAddRequest.newBuilder()
            .addAllPeerURLs(checked(urls))
            .setIsLearner(invocation.flags().on("learner"))
            .build();
    MemberAddResponse response = invocation.write(ClusterGrpc.getMemberAddMethod(), request);
    String how = response.getMember().getIsLearner() ? "added as learner to" : "added to";
    invocation.print(response, changed(response.getMember().getID(), how, response.getHeader()));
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
    output.line("ETCD_NAME=" + ShellWords.quote(name));
    output.line("ETCD_INITIAL_CLUSTER=" + ShellWords.quote(String.join(",", cluster)));
    output.line("ETCD_INITIAL_ADVERTISE_PEER_URLS=" + ShellWords.quote(urls));
    output.line("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
  }

  private static void remove(Invocation invocation) throws ClientFailure, IOException {
    long id = memberId(invocation);
    var request = MemberRemoveRequest.newBuilder().setID(id).build();
    var response = invocation.write(ClusterGrpc.getMemberRemoveMethod(), request);
    invocation.print(response, changed(id, "removed from", response.getHeader()));
  }

  private static void update(Invocation invocation) throws ClientFailure, IOException {
    long id = memberId(invocation);
    var request =
        MemberUpdateRequest.newBuilder()
            .setID(id)
            .addAllPeerURLs(checked(peerUrls(invocation)))
            .build();
    var response = invocation.write(ClusterGrpc.getMemberUpdateMethod(), request);
    invocation.print(response, changed(id, "updated in", response.getHeader()));
  }

  private static void promote(Invocation invocation) throws ClientFailure, IOException {
    long id = memberId(invocation);
    var request = MemberPromoteRequest.newBuilder().setID(id).build();
    var response = invocation.write(ClusterGrpc.getMemberPromoteMethod(), request);
    invocation.print(response, changed(id, "promoted in", response.getHeader()));
  }

  private static long memberId(Invocation invocation) throws ClientFailure {
    invocation.requireArguments(1, "member ID is not provided");
    return GoText.unsigned(
        invocation.argument(0),
        16,
        why -> ClientFailure.badArguments("bad member ID arg (" + why + "), expecting ID in Hex"));
  }

  private static String changed(long member, String how, ResponseHeader header) {
    return "Member %16x %s cluster %16x".formatted(member, how, header.getClusterId());
  }

  private static String peerUrls(Invocation invocation) throws ClientFailure {
    String urls = invocation.flags().text("peer-urls");
    if (urls.isEmpty()) {
      throw ClientFailure.badArguments("member peer urls not provided");
    }
    return urls;
  }

  /// Splits and validates peer URLs: known scheme, host and port, no path.
  public static List<String> checked(String urls) throws ClientFailure {
    List<String> parts = Stream.of(urls.split(",", -1)).map(String::strip).toList();
    for (String url : parts) {
      URI parsed;
      try {
        parsed = new URI(url);
      } catch (URISyntaxException e) {
        throw ClientFailure.error("URL is malformed: " + e.getMessage());
      }
      if (parsed.getScheme() == null || !SCHEMES.contains(parsed.getScheme())) {
        throw ClientFailure.error("URL scheme must be http, https, unix, or unixs: " + url);
      }
      boolean onNetwork = parsed.getScheme().startsWith("http");
      if (onNetwork && !HOST_AND_PORT.matcher(String.valueOf(parsed.getRawAuthority())).matches()) {
        throw ClientFailure.error("URL address does not have the form \"host:port\": " + url);
      }
      if (onNetwork && !parsed.getPath().isEmpty()) {
        throw ClientFailure.error("URL must not contain a path: " + url);
      }
    }
    return parts;
  }
}
