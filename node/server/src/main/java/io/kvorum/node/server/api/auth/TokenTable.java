package io.kvorum.node.server.api.auth;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.proto.peer.TokenUse;
import io.kvorum.node.proto.peer.TokenUses;
import io.kvorum.node.server.api.auth.TokenProvider.Resolution;
import io.kvorum.node.server.pipeline.StateObserver;
import io.kvorum.node.transport.internals.CurrentExecutor;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.Protection;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The tokens that a member knows, in memory only. A token expires when no member has seen it in
/// use for its time to live.
///
/// Each token contains a random *secret*. The log and this table have only its digest. A member
/// learns of logins from the log, and of uses from the other members' tables.
///
/// A *proof* is an HMAC of the password, with the secret as its key. It lets any member check the
/// client's next login without bcrypt. Without the token, it tells nothing about the password.
public final class TokenTable implements StateObserver {
  /// How often in its time to live the use of a busy token is published.
  private static final int PUBLICATIONS_PER_TTL = 30;

  private static final int PAGE_BYTES = 128 << 10;

  private final Machine machine;
  private final long ttlNanos;
  private final LongSupplier nanoTime;
  private final Map<Bytes, Entry> entries = new ConcurrentHashMap<>();

  /// The entries that other members can read, by their sequence.
  private final TreeMap<Long, Entry> published = new TreeMap<>();

  private long lastSequence;

  /// The logins up to this index are stored. Clients get their response slightly earlier.
  private volatile long processedIndex;

  private static final class Entry {
    final AtomicInteger streams = new AtomicInteger();

    /// The first login decides on validity, so that a later one cannot revive a revoked token.
    volatile Outcome.Authenticated first;

    /// The last login that this member has forwarded, and may never apply.
    volatile Outcome.@Nullable Authenticated forwarded;

    volatile ByteString proof = ByteString.EMPTY;

    /// Not a use: a member that replays its log must not revive tokens at the others.
    volatile long appliedNanos;

    volatile long usedNanos;
    volatile long publishedUseNanos;
    long sequence;

    Entry(Outcome.Authenticated first, long longAgoNanos) {
      this.first = first;
      appliedNanos = longAgoNanos;
      usedNanos = longAgoNanos;
      publishedUseNanos = longAgoNanos;
    }
  }

  /// @param firstSequence positive and random, so that a cursor from before a restart lies outside
  ///   the new sequences
  TokenTable(Duration ttl, Machine machine, long appliedIndex, long firstSequence) {
    this.ttlNanos = ttl.toNanos();
    this.machine = machine;
    this.nanoTime = machine.clock();
    this.processedIndex = appliedIndex;
    this.lastSequence = firstSequence;
  }

  /// The time on the clock by which its tokens expire.
  public long nanos() {
    return machine.nanos();
  }

  long processedIndex() {
    return processedIndex;
  }

  // ---- Calls

  /// Checks a simple token, and records its use.
  Resolution use(String secret, long index, Accounts accounts) {
    // Read before the map: a token up to this index is either in the map or invalid.
    long heard = processedIndex;
    Entry entry = entries.get(digest(secret));
    Outcome.Authenticated forwarded = entry == null ? null : entry.forwarded;
    long needed = entry == null ? index : Math.max(index, entry.first.index());
    if (needed > heard && (forwarded == null || needed > forwarded.index())) {
      return new Resolution.Later(needed);
    }
    long now = nanoTime.getAsLong();
    if (entry == null || !isValid(entry, accounts, now)) {
      return TokenProvider.BAD;
    }
    entry.usedNanos = now;
    return new Resolution.Valid(
        new Identity(entry.first.user(), accounts.revision(), true),
        forwarded != null && forwarded.authRevision() > accounts.revision()
            ? forwarded.index()
            : 0);
  }

  /// Counts a token as in use until the result is run.
  Runnable hold(String secret) {
    Entry entry = entries.get(digest(secret));
    if (entry == null || isExpired(entry, nanoTime.getAsLong())) {
      return () -> {};
    }
    entry.streams.incrementAndGet();
    return entry.streams::decrementAndGet;
  }

  private boolean isValid(Entry entry, Accounts accounts, long now) {
    return !isExpired(entry, now)
        && accounts.isTokenValid(entry.first.user(), entry.first.authRevision());
  }

  private boolean isExpired(Entry entry, long now) {
    return now - entry.usedNanos >= ttlNanos
        && now - entry.appliedNanos >= ttlNanos
        && entry.streams.get() == 0;
  }

  static Bytes digest(String secret) {
    return Bytes.wrap(Hashing.sha256().hashString(secret, StandardCharsets.US_ASCII).asBytes());
  }

  // ---- Logins

  /// Whether the secret is that of a valid token of this user.
  boolean belongsTo(String secret, String user, Accounts accounts) {
    Entry entry = entries.get(digest(secret));
    return entry != null
        && entry.first.user().equals(user)
        && isValid(entry, accounts, nanoTime.getAsLong());
  }

  /// Whether the token is known to have been issued for this password.
  boolean proves(String secret, String password) {
    Entry entry = entries.get(digest(secret));
    return entry != null
        && MessageDigest.isEqual(entry.proof.toByteArray(), proof(secret, password));
  }

  /// Records a login whose password this member has checked.
  synchronized void issued(Outcome.Authenticated login, String secret, String password) {
    Entry entry = entryOf(login);
    entry.proof = ByteString.copyFrom(proof(secret, password));
    entry.usedNanos = nanoTime.getAsLong();
    publish(entry);
  }

  /// Accepts a login that only the leader has applied so far.
  synchronized void forwarded(Outcome.Authenticated login) {
    Entry entry = entryOf(login);
    entry.usedNanos = nanoTime.getAsLong();
    Outcome.Authenticated before = entry.forwarded;
    entry.forwarded = before == null || login.index() > before.index() ? login : before;
  }

  private static byte[] proof(String secret, String password) {
    return Hashing.hmacSha256(secret.getBytes(StandardCharsets.US_ASCII))
        .hashString(password, StandardCharsets.UTF_8)
        .asBytes();
  }

  @Override
  public void applied(AppliedBatch applied) {
    if (applied.view().accounts().enabled()) {
      for (Outcome outcome : applied.outcomes()) {
        if (outcome instanceof Outcome.Authenticated login) {
          synchronized (this) {
            entryOf(login).appliedNanos = nanoTime.getAsLong();
          }
        }
      }
    }
    processedIndex = applied.view().appliedIndex();
  }

  @Override
  public void restored(ReadView view) {
    processedIndex = view.appliedIndex();
  }

  private Entry entryOf(Outcome.Authenticated login) {
    Entry entry =
        entries.computeIfAbsent(
            login.tokenDigest(), _ -> new Entry(login, nanoTime.getAsLong() - ttlNanos));
    if (login.authRevision() < entry.first.authRevision()) {
      entry.first = login;
    }
    return entry;
  }

  // ---- Other members

  /// Drops expired tokens, and publishes the uses of the others. Call it about once a second.
  ///
  /// It visits every token, so it must not delay Raft. It runs on no event loop, and takes the lock
  /// for one token at a time, because the Raft loop needs that lock for logins and polls.
  public void sweep() {
    Invariant.check(
        !(CurrentExecutor.orImmediate() instanceof SingleThreadEventExecutor),
        "tokens are not swept on an event loop");
    long now = nanoTime.getAsLong();
    for (Entry entry : entries.values()) {
      if (entry.streams.get() > 0) {
        entry.usedNanos = now;
      }
      if (isExpired(entry, now) || hasUnpublishedUse(entry, now)) {
        removeOrPublish(entry, now);
      }
    }
    if (entries.size() > machine.heap().maxTokens()) {
      evict(now);
    }
  }

  private boolean hasUnpublishedUse(Entry entry, long now) {
    return entry.usedNanos != entry.publishedUseNanos
        && now - entry.publishedUseNanos >= ttlNanos / PUBLICATIONS_PER_TTL;
  }

  /// Decides under the lock, because a login or another member's page may just have renewed it.
  private synchronized void removeOrPublish(Entry entry, long now) {
    if (isExpired(entry, now)) {
      remove(entry);
    } else {
      publish(entry);
    }
  }

  /// Shrinks the table to nine tenths. The user with the most loses its least recently used token,
  /// again and again.
  private void evict(long now) {
    var byUser = new HashMap<String, ArrayDeque<Entry>>();
    // Calls go on meanwhile, and must not change the order.
    entries.values().stream()
        .map(each -> Map.entry(Math.max(each.usedNanos - now, each.appliedNanos - now), each))
        .sorted(Map.Entry.comparingByKey())
        .map(Map.Entry::getValue)
        .forEach(
            each -> byUser.computeIfAbsent(each.first.user(), _ -> new ArrayDeque<>()).add(each));
    var users = new PriorityQueue<ArrayDeque<Entry>>(Comparator.comparingInt(all -> -all.size()));
    users.addAll(byUser.values());
    machine
        .protections()
        .record(Protection.TOKENS, users.element().element().first.user(), "its oldest tokens end");
    // Logins go on too, and their tokens are in no queue.
    for (long left = byUser.values().stream().mapToLong(ArrayDeque::size).sum();
        left > machine.heap().maxTokens() / 10 * 9;
        left--) {
      ArrayDeque<Entry> most = users.remove();
      remove(most.remove());
      users.add(most);
    }
  }

  private synchronized void remove(Entry entry) {
    entries.remove(entry.first.tokenDigest());
    published.remove(entry.sequence);
  }

  private void publish(Entry entry) {
    published.remove(entry.sequence);
    entry.sequence = ++lastSequence;
    entry.publishedUseNanos = entry.usedNanos;
    published.put(entry.sequence, entry);
  }

  /// Returns a page of the uses that were published after the cursor.
  public synchronized TokenUses usesAfter(long cursor) {
    var page = TokenUses.newBuilder();
    int bytes = 0;
    for (Entry entry : published.tailMap(cursor > lastSequence ? 0 : cursor, false).values()) {
      var use =
          TokenUse.newBuilder()
              .setDigest(ByteString.copyFrom(entry.first.tokenDigest().array()))
              .setUser(entry.first.user())
              .setAuthRevision(entry.first.authRevision())
              .setIndex(entry.first.index())
              .setProof(entry.proof)
              .setAgeNanos(nanoTime.getAsLong() - entry.usedNanos)
              .build();
      page.addUses(use);
      bytes += use.getSerializedSize();
      if (bytes >= PAGE_BYTES) {
        return page.setCursor(entry.sequence).setMore(true).build();
      }
    }
    return page.setCursor(lastSequence).build();
  }

  /// Adds another member's page.
  ///
  /// @param askedNanos when the page was requested. If ages counted from its arrival, members would
  ///   keep an unused token alive by passing it back and forth.
  public synchronized void merge(TokenUses page, long askedNanos) {
    for (TokenUse use : page.getUsesList()) {
      Bytes digest = Bytes.wrap(use.getDigest().toByteArray());
      Entry entry =
          entryOf(
              new Outcome.Authenticated(
                  0, use.getUser(), digest, use.getAuthRevision(), use.getIndex()));
      long usedNanos = askedNanos - use.getAgeNanos();
      if (usedNanos - entry.usedNanos > 0) {
        entry.usedNanos = usedNanos;
      }
      if (entry.proof.isEmpty() && !use.getProof().isEmpty()) {
        entry.proof = use.getProof();
        publish(entry);
      }
    }
  }
}
