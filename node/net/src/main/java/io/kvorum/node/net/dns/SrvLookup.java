package io.kvorum.node.net.dns;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Hashtable;
import java.util.List;
import javax.naming.CompositeName;
import javax.naming.Context;
import javax.naming.InvalidNameException;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.OperationNotSupportedException;
import javax.naming.directory.Attribute;
import javax.naming.directory.Attributes;
import javax.naming.directory.InitialDirContext;

/// Looks up SRV records with the JDK's JNDI DNS client. That client tries the `nameserver` entries
/// of resolv.conf in turn, and uses TCP for long responses. The property `java.naming.provider.url`
/// (`dns://address:port`) selects another server.
public final class SrvLookup {

  /// The timeout of the first try. It doubles for each retry.
  private static final String FIRST_WAIT_MILLIS = "1000";

  private static final String TRIES = "3";

  private final SearchList search;

  SrvLookup(SearchList search) {
    this.search = search;
  }

  /// With the search list of this machine.
  public static SrvLookup ofThisMachine() {
    return new SrvLookup(SearchList.ofThisMachine());
  }

  /// The records of `_service._tcp.domain`.
  public SrvAnswer tcp(String service, String domain) {
    String name = "_" + service + "._tcp." + domain;
    SrvAnswer last = new SrvAnswer.Missing(name);
    for (String whole : search.whole(name)) {
      switch (ask(name, whole)) {
        case SrvAnswer.Found found -> {
          return found;
        }
        case SrvAnswer.Silent silent -> last = silent;
        case SrvAnswer.Missing _ -> {}
      }
    }
    return last;
  }

  /// The name goes to the JDK's DNS client and to no other provider, and a DNS answer holds no
  /// objects that could be deserialised.
  @SuppressWarnings("BanJNDI")
  private static SrvAnswer ask(String name, String whole) {
    try {
      var context = new InitialDirContext(environment());
      try {
        Attributes attributes =
            context.getAttributes(new CompositeName().add(whole), new String[] {"SRV"});
        Attribute records = attributes.get("SRV");
        return records == null ? new SrvAnswer.Missing(name) : found(records);
      } finally {
        context.close();
      }
    } catch (NameNotFoundException | InvalidNameException | OperationNotSupportedException none) {
      // A rejected query also counts as missing, because a retry would be rejected too.
      return new SrvAnswer.Missing(name);
    } catch (NamingException | IllegalArgumentException failure) {
      return new SrvAnswer.Silent(name, why(failure));
    }
  }

  @SuppressWarnings("JdkObsolete") // JNDI requires a Hashtable.
  private static Hashtable<String, String> environment() {
    var environment = new Hashtable<String, String>();
    environment.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    environment.put("com.sun.jndi.dns.timeout.initial", FIRST_WAIT_MILLIS);
    environment.put("com.sun.jndi.dns.timeout.retries", TRIES);
    return environment;
  }

  private static SrvAnswer found(Attribute records) throws NamingException {
    var targets = new ArrayList<SrvTarget>();
    for (Object record : Collections.list(records.getAll())) {
      targets.add(SrvTarget.parse(record.toString()));
    }
    targets.sort(null);
    return new SrvAnswer.Found(List.copyOf(targets));
  }

  private static String why(Exception failure) {
    Throwable root = failure.getCause() == null ? failure : failure.getCause();
    String message = root.getMessage();
    return message == null || message.isBlank() ? root.getClass().getSimpleName() : message;
  }
}
