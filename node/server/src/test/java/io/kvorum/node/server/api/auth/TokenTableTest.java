package io.kvorum.node.server.api.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.proto.peer.TokenUses;
import io.kvorum.node.server.api.auth.TokenProvider.Resolution;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.testkit.Seeds;
import io.netty.util.concurrent.DefaultEventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// When a token is valid at members that read each other's tables.
final class TokenTableTest {
  private static final HeapBudget HEAP = new HeapBudget(16 << 20);
  private static final Duration TTL = Duration.ofSeconds(60);
  private static final long SECOND = 1_000_000_000;
  private static final long APPLIED = 10;
  private static final String SECRET = "secret";

  private final KvStateMachine kv = KvStateMachine.open(new MemoryStore());
  private long nanos;

  @BeforeEach
  void enable() {
    apply(new AuthCommand.UserAdd("root", "hash", false));
    apply(new AuthCommand.GrantRole("root", "root"));
    apply(new AuthCommand.Enable());
  }

  /// One member at a time restarts or is cut off.
  @Test
  void token_livesEverywhereWhileItIsUsed_andNoLonger() {
    Seeds.forEach(200, this::simulate);
  }

  @Test
  void fullTable_endsTheOldestTokensOfTheUserWithTheMost() {
    var table = new TokenTable(TTL, machine(() -> nanos++), APPLIED, 1);
    apply(new AuthCommand.UserAdd("other", "hash", false));
    table.forwarded(
        new Outcome.Authenticated(0, "other", TokenTable.digest(SECRET), accounts().revision(), 1));
    Accounts accounts = accounts();
    for (long i = HEAP.maxTokens(); i > 0; i--) {
      table.forwarded(
          new Outcome.Authenticated(0, "root", TokenTable.digest("t" + i), accounts.revision(), 1));
    }

    table.sweep();

    assertThat(table.belongsTo("t" + HEAP.maxTokens(), "root", accounts)).isFalse();
    assertThat(table.belongsTo("t1", "root", accounts)).isTrue();
    assertThat(table.belongsTo(SECRET, "other", accounts)).isTrue();
  }

  /// The Raft loop takes the table's lock for logins and for the other members' polls.
  @Test
  void sweep_needsNoLock_forTokensThatItLeavesAlone() {
    var table = new TokenTable(TTL, machine(() -> nanos), APPLIED, 1);
    table.issued(login(SECRET, APPLIED), SECRET, "password");

    synchronized (table) {
      assertThat(CompletableFuture.runAsync(table::sweep)).succeedsWithin(Duration.ofSeconds(30));
    }
  }

  @Test
  void sweep_refusesToRunOnAnEventLoop() {
    var table = new TokenTable(TTL, machine(() -> nanos), APPLIED, 1);
    var loop = new DefaultEventExecutor();
    try {
      assertThat(loop.submit(table::sweep).awaitUninterruptibly().cause())
          .hasMessageContaining("event loop");
    } finally {
      var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }

  private void simulate(RandomGenerator random) {
    var members = new ArrayList<>(List.of(member(random), member(random), member(random)));
    long[][] cursors = new long[3][3];
    members.getFirst().issued(login(SECRET, APPLIED), SECRET, "password");
    long lastUse = nanos;
    for (int phase = 0; phase < 6; phase++) {
      int home = phase == 0 ? 0 : random.nextInt(3);
      int faulty = (home + 1 + random.nextInt(2)) % 3;
      if (random.nextBoolean()) {
        members.set(faulty, member(random));
        cursors[faulty] = new long[3];
      }
      boolean streams = random.nextBoolean();
      Runnable release = streams ? members.get(home).hold(SECRET) : () -> {};
      for (int left = random.nextInt(5, 200); left > 0; left--) {
        if (!streams && nanos - lastUse > random.nextInt(50) * SECOND) {
          assertThat(members.get(home).use(SECRET, APPLIED, accounts()))
              .isInstanceOf(Resolution.Valid.class);
          lastUse = nanos;
        }
        exchange(members, cursors, left > 4 ? faulty : -1);
        lastUse = streams ? nanos : lastUse;
      }
      release.run();
      assertThat(members).allMatch(this::isValid).allMatch(each -> each.proves(SECRET, "password"));
    }
    while (nanos - lastUse < TTL.toNanos() - SECOND) {
      assertThat(members).allMatch(this::isValid);
      exchange(members, cursors, -1);
    }
    nanos = Math.max(nanos, lastUse + TTL.toNanos());
    assertThat(members).noneMatch(this::isValid);
    members.forEach(TokenTable::sweep);
    assertThat(members).allMatch(each -> each.usesAfter(0).getUsesCount() == 0);
  }

  private void exchange(List<TokenTable> members, long[][] cursors, int cutOff) {
    nanos += SECOND;
    members.forEach(TokenTable::sweep);
    for (int reader = 0; reader < 3; reader++) {
      for (int source = 0; source < 3; source++) {
        if (reader != source && reader != cutOff && source != cutOff) {
          long asked = nanos;
          nanos += SECOND / 100;
          TokenUses page = members.get(source).usesAfter(cursors[reader][source]);
          nanos += SECOND / 100;
          members.get(reader).merge(page, asked);
          cursors[reader][source] = page.getCursor();
        }
      }
    }
  }

  @Test
  void laterLogin_doesNotReviveARevokedToken() {
    TokenTable table = member(1);
    table.issued(login(SECRET, APPLIED), SECRET, "password");
    apply(new AuthCommand.ChangePassword("root", "hash"));
    table.forwarded(login(SECRET, APPLIED + 1));

    assertThat(table.use(SECRET, APPLIED, accounts())).isEqualTo(TokenProvider.BAD);
  }

  @Test
  void tokenFromAPeer_waitsForItsLogin_whateverIndexItClaims() {
    TokenTable issuer = member(1);
    TokenTable lagging = member(1);
    issuer.issued(login(SECRET, APPLIED + 1), SECRET, "password");
    lagging.merge(issuer.usesAfter(0), nanos);

    assertThat(lagging.use(SECRET, 1, accounts())).isEqualTo(new Resolution.Later(APPLIED + 1));
  }

  @Test
  void manyTokens_comeInPages_andOnlyOnce() {
    TokenTable table = member(1);
    for (int i = 0; i < 2_000; i++) {
      table.issued(login(SECRET + i, APPLIED), SECRET + i, "password");
    }
    TokenUses first = table.usesAfter(Long.MAX_VALUE);
    TokenUses second = table.usesAfter(first.getCursor());

    assertThat(List.of(first.getMore(), second.getMore())).containsExactly(true, false);
    assertThat(first.getUsesCount() + second.getUsesCount()).isEqualTo(2_000);
    assertThat(table.usesAfter(second.getCursor()).getUsesList()).isEmpty();
  }

  private TokenTable member(RandomGenerator random) {
    return member(random.nextLong(1, Long.MAX_VALUE / 2));
  }

  private TokenTable member(long firstSequence) {
    return new TokenTable(TTL, machine(() -> nanos), APPLIED, firstSequence);
  }

  private boolean isValid(TokenTable table) {
    return table.belongsTo(SECRET, "root", accounts());
  }

  private Outcome.Authenticated login(String secret, long index) {
    return new Outcome.Authenticated(
        0, "root", TokenTable.digest(secret), accounts().revision(), index);
  }

  private Accounts accounts() {
    return kv.view().accounts();
  }

  private void apply(AuthCommand change) {
    long index = kv.appliedIndex() + 1;
    var command = new Command.OnBehalf(Identity.CLUSTER, change);
    kv.apply(List.of(new Committed.CommandEntry(index, 1, CommandCodec.encode(index, command))));
  }

  private static Machine machine(LongSupplier clock) {
    return new Machine(HEAP, 2, clock, new Protections());
  }
}
