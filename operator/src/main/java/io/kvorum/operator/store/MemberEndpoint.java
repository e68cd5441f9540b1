package io.kvorum.operator.store;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.kvorum.node.client.identity.Addressee;
import io.kvorum.node.client.identity.Identity;
import io.kvorum.node.net.tls.Pem;
import java.net.InetSocketAddress;
import java.security.InvalidKeyException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// How to connect to one member. `host` is the name in its certificate. The operator connects to
/// the IP address, so that a slow DNS update does not make a member look dead.
///
/// A Pod's status keeps its IP address for a while after another Pod has got it. So the endpoint is
/// also the [Addressee] of its calls.
///
/// @param clusterId the recorded ID, in hexadecimal; null if there is none, as for `memberId`
public record MemberEndpoint(
    String address,
    int port,
    String host,
    @Nullable Certificates tls,
    @Nullable String clusterId,
    @Nullable String memberId)
    implements Addressee {

  /// The endpoint of a member whose IDs are not recorded.
  public MemberEndpoint(String address, int port, String host, @Nullable Certificates tls) {
    this(address, port, host, tls, null, null);
  }

  /// A server that advertises the host is the Pod's own, whatever its volume holds. Upstream etcd
  /// tells its URLs only to users, and is then known by its IDs alone.
  @Override
  public Verdict judge(InetSocketAddress endpoint, Identity found) {
    boolean isOther =
        (clusterId != null && !clusterId.equals(Long.toHexString(found.clusterId())))
            || (memberId != null && !memberId.equals(Long.toHexString(found.memberId())));
    return Verdict.of(
        found.advertises(host) || (!isOther && (memberId != null || found.hosts().isEmpty())));
  }

  public MemberEndpoint expecting(@Nullable String cluster, @Nullable String member) {
    return new MemberEndpoint(address, port, host, tls, cluster, member);
  }

  /// The PEM contents of a TLS Secret, by key.
  public record Certificates(String secret, Map<String, String> pems) {

    public static final List<String> KEYS = List.of("ca.crt", "tls.crt", "tls.key");

    /// The characters of PEM text whose certificates are kept: enough for the passes that run.
    private static final long MAX_PARSED_CHARACTERS = 256 << 10;

    /// One check of a cluster's Secrets asks for the same certificates dozens of times.
    private static final Cache<String, List<X509Certificate>> PARSED =
        CacheBuilder.newBuilder()
            .maximumWeight(MAX_PARSED_CHARACTERS)
            .<String, List<X509Certificate>>weigher((text, _) -> text.length())
            .build();

    /// A copy with one key replaced.
    public Certificates with(String key, String pem) {
      var changed = new TreeMap<>(pems);
      changed.put(key, pem);
      return new Certificates(secret, changed);
    }

    /// The same content in another Secret.
    public Certificates in(String other) {
      return new Certificates(other, pems);
    }

    public String pem(String key) {
      return pems.getOrDefault(key, "");
    }

    /// Parses the certificates under a key.
    ///
    /// @throws CertificateException naming the key and what is wrong with its content
    public List<X509Certificate> chain(String key) throws CertificateException {
      try {
        List<X509Certificate> chain = PARSED.getIfPresent(pem(key));
        if (chain == null) {
          chain = List.copyOf(Pem.certificates(pem(key)));
          PARSED.put(pem(key), chain);
        }
        return chain;
      } catch (CertificateException e) {
        throw new CertificateException(key + " " + e.getMessage(), e);
      }
    }

    public boolean hasCertificates(String key) {
      try {
        return !chain(key).isEmpty();
      } catch (CertificateException _) {
        return false;
      }
    }

    public PrivateKey privateKey() throws InvalidKeyException {
      try {
        return Pem.privateKey(pem("tls.key"));
      } catch (InvalidKeyException e) {
        throw new InvalidKeyException("tls.key " + e.getMessage(), e);
      }
    }

    /// The required keys that are missing or empty.
    public List<String> missing() {
      return KEYS.stream().filter(key -> pem(key).isEmpty()).toList();
    }
  }
}
