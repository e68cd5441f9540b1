package io.kvorum.node.proxy.endpoints;

import static io.kvorum.node.config.StartFailure.configuration;

import io.kvorum.node.config.Endpoint;
import io.kvorum.node.config.ProxyConfig;
import io.kvorum.node.net.dns.ClientSrvRecords;
import io.kvorum.node.net.dns.ClientSrvRecords.Service;
import io.kvorum.node.transport.tls.ClientTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds the members' client endpoints, in a list or in a domain's SRV records.
///
/// Endpoints from DNS must prove by TLS that they belong to the domain, unless that check is turned
/// off. Otherwise a forged DNS response could send clients anywhere.
public final class ClientEndpoints {

  private static final Logger LOG = LoggerFactory.getLogger(ClientEndpoints.class);
  private static final int HANDSHAKE_MILLIS = 5_000;

  private ClientEndpoints() {}

  /// An endpoint with its SRV priority and weight.
  ///
  /// @param priority the lowest comes first
  /// @param weight its share among endpoints of equal priority
  public record Preferred(Endpoint endpoint, int priority, int weight) {}

  /// Finds the endpoints.
  ///
  /// @param authorities the CA file for the members' certificates; empty for the JVM's trust store
  public static List<Preferred> find(ProxyConfig.Members members, String authorities) {
    if (members.domain().isEmpty()) {
      return listed(members.listed());
    }
    List<Preferred> found =
        switch (ClientSrvRecords.find(members.domain(), members.suffix(), new SplittableRandom())) {
          case ClientSrvRecords.None(String reason) -> throw configuration(reason);
          case ClientSrvRecords.Listed(List<Service> services) ->
              members.insecure()
                  ? services.stream().map(ClientEndpoints::preferred).toList()
                  : verified(services, members.domain(), authorities);
        };
    if (found.isEmpty()) {
      throw configuration(
          "no endpoints found: no endpoint that "
              + members.domain()
              + " lists has a certificate that is valid for that domain; use"
              + " --insecure-discovery to skip this check");
    }
    LOG.atInfo().addKeyValue("domain", members.domain()).log("discovered endpoints {}", found);
    return found;
  }

  private static List<Preferred> listed(List<Endpoint> endpoints) {
    if (endpoints.isEmpty()) {
      throw configuration("no endpoints found");
    }
    return endpoints.stream().map(endpoint -> new Preferred(endpoint, 0, 0)).toList();
  }

  private static Preferred preferred(Service service) {
    return new Preferred(
        Endpoint.parse(service.url()), service.target().priority(), service.target().weight());
  }

  private static List<Preferred> verified(
      List<Service> services, String domain, String authorities) {
    SSLContext context = ClientTls.context(authorities);
    var verified = new ArrayList<Preferred>();
    for (Service service : services) {
      Preferred endpoint = preferred(service);
      if (!service.secure()) {
        LOG.warn("ignoring discovered insecure endpoint {}", service.url());
      } else if (isVerified(endpoint.endpoint(), domain, context)) {
        verified.add(endpoint);
      }
    }
    return verified;
  }

  /// Checks by a TLS handshake that a member has a certificate for the domain.
  private static boolean isVerified(Endpoint endpoint, String domain, SSLContext context) {
    try (var plain = new Socket()) {
      plain.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), HANDSHAKE_MILLIS);
      plain.setSoTimeout(HANDSHAKE_MILLIS);
      try (var socket =
          (SSLSocket)
              context.getSocketFactory().createSocket(plain, domain, endpoint.port(), true)) {
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return true;
      }
    } catch (IOException e) {
      LOG.warn("ignoring discovered endpoint {}: {}", endpoint, e.getMessage());
      return false;
    }
  }
}
