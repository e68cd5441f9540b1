package io.kvorum.node.net.dns;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/// The client endpoints in a domain's SRV records: those in `_etcd-client-ssl._tcp` (`https`),
/// followed by those in `_etcd-client._tcp` (`http`).
public sealed interface ClientSrvRecords {

  /// The endpoints that were found.
  ///
  /// @param endpoints TLS endpoints first, and each group in the order to try
  record Listed(List<Service> endpoints) implements ClientSrvRecords {
    public Listed {
      endpoints = List.copyOf(endpoints);
    }
  }

  /// There are no records, or no name server answered.
  record None(String reason) implements ClientSrvRecords {}

  /// One client endpoint.
  record Service(boolean secure, SrvTarget target) {
    /// Returns the endpoint as a URL.
    public String url() {
      String host = target.host().indexOf(':') < 0 ? target.host() : "[" + target.host() + "]";
      return (secure ? "https://" : "http://") + host + ":" + target.port();
    }
  }

  /// Queries this machine's name servers.
  ///
  /// @param suffix appended to the service names, if not empty
  static ClientSrvRecords find(String domain, String suffix, RandomGenerator random) {
    SrvLookup records = SrvLookup.ofThisMachine();
    var endpoints = new ArrayList<Service>();
    var failures = new ArrayList<String>();
    for (boolean secure : new boolean[] {true, false}) {
      String service =
          (secure ? "etcd-client-ssl" : "etcd-client") + (suffix.isEmpty() ? "" : "-" + suffix);
      switch (records.tcp(service, domain)) {
        case SrvAnswer.Found(List<SrvTarget> targets) ->
            SrvTarget.shuffled(targets, random)
                .forEach(target -> endpoints.add(new Service(secure, target)));
        case SrvAnswer.Missing(String name) -> failures.add("lookup " + name + ": no such host");
        case SrvAnswer.Silent(String name, String why) ->
            failures.add("lookup " + name + ": " + why);
      }
    }
    return endpoints.isEmpty()
        ? new None("dns lookup errors: " + String.join(" and ", failures))
        : new Listed(endpoints);
  }
}
