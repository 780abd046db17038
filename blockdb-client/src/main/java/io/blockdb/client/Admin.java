package io.blockdb.client;

import io.blockdb.access.Account;
import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Principal;
import io.blockdb.base.Author;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.client.trust.TrustedDatabase;
import io.blockdb.client.wire.AccountCalls;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.ErasureList;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.BackupReport;
import io.blockdb.db.Erasure;
import io.blockdb.db.Hold;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.TableSize;
import io.blockdb.db.VerifyScope;
import io.blockdb.service.StoreSnapshot;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * What operators do with a server. Most of it needs the role {@code admin}. Reports are maps with the fields that the
 * server's {@code /docs} describes: strings, numbers, booleans, lists, and maps of them.
 *
 * <p>Adding a principal, creating a token, rotating a key, a backup, changing retention, releasing a hold and removing
 * a member are not repeated once they may have arrived. They then fail with an {@link OutcomeUnknownException}.
 *
 * <p>Threading: any thread.
 */
public final class Admin {
    private final ClientCallExecutor runner;
    private final @Nullable LedgerId ledger;

    /**
     * A token that was just created.
     *
     * @param token what the server keeps about it
     * @param secret the token itself, which cannot be shown again
     */
    public record IssuedToken(ApiToken token, String secret) {
        /** Leaves out the secret. */
        @Override
        public String toString() {
            return "token " + token.id();
        }
    }

    /** @param ledger the ledger that the client's keys belong to, or null */
    Admin(ClientCallExecutor runner, @Nullable LedgerId ledger) {
        this.runner = runner;
        this.ledger = ledger;
    }

    // ---- Principals and tokens

    /** All principals, including removed ones. */
    public List<Principal> principals() {
        return runner.call(AccountCalls.principals());
    }

    /** Adds a principal without rights. The other methods take its {@link Principal#id}. */
    public Principal addPrincipal(String name) {
        return runner.call(AccountCalls.add(name, null));
    }

    /** As {@link #principals}, with their subjects and groups of single sign-on. */
    public List<Account> accounts() {
        return runner.call(AccountCalls.accounts());
    }

    /** Adds a principal without rights that stands for a group. Its members get what you grant to it. */
    public Principal addGroup(String name, Group group) {
        return runner.call(AccountCalls.addGroup(name, group.issuer(), group.claim(), group.value()));
    }

    /** Grants a role, and returns the changed principal. */
    public Principal grant(String principal, Grant grant) {
        return runner.call(AccountCalls.grant(principal, grant));
    }

    /** Revokes a role, and returns the changed principal. */
    public Principal revoke(String principal, Grant grant) {
        return runner.call(AccountCalls.revoke(principal, grant));
    }

    /** Removes a principal, and erases its credentials. */
    public void removePrincipal(String principal) {
        ResponseFields unused = runner.call(AccountCalls.remove(principal));
    }

    /** Sets the password of a principal. The array is not kept. */
    public void setPassword(String principal, char[] password) {
        ResponseFields unused = runner.call(AccountCalls.setPassword(principal, password));
    }

    /** The tokens of all principals, including revoked ones. */
    public List<ApiToken> tokens() {
        return runner.call(AccountCalls.tokens());
    }

    /**
     * Creates a token.
     *
     * @param lifetime in whole seconds; zero means until it is revoked
     */
    public IssuedToken createToken(String principal, String label, Duration lifetime) {
        if (lifetime.getSeconds() < 0 || lifetime.getNano() != 0) {
            throw new IllegalArgumentException(
                    "a token's lifetime is zero or a whole number of seconds, not " + lifetime);
        }
        return runner.call(AccountCalls.createToken(principal, label, lifetime.toSeconds(), IssuedToken::new));
    }

    /** Revokes the token with an {@link ApiToken#id}. */
    public void revokeToken(String id) {
        ResponseFields unused = runner.call(AccountCalls.revokeToken(id));
    }

    // ---- Data

    /** The approximate size of each table whose size the caller may know. */
    public Map<String, TableSize> tableSizes() {
        Map<String, TableSize> sizes = new TreeMap<>();
        for (StoreSnapshot.Table table :
                runner.call(EntryCalls.tables(null, true)).tables()) {
            if (table.size() != null) {
                sizes.put(table.info().name().toString(), table.size());
            }
        }
        return Collections.unmodifiableMap(sizes);
    }

    /**
     * Like {@link BlockDbClient#erase}, with a report of the copies and the members that may still have the value.
     *
     * @param wait how long the server waits for the members of its cluster
     */
    public Map<String, Object> erase(Key key, long sequence, String reason, Duration wait) {
        return runner.call(AdminCalls.erase(key.tableName(), key.bytes(), sequence, reason, Author.NONE, wait)
                .in(ledger)
                .within(wait.plus(runner.transport().timeout()))
                .map(ResponseFields::asMap));
    }

    /**
     * Like {@link BlockDbClient#eraseRevisions}, with the report of {@link #erase}, and with the number of values that
     * remain.
     *
     * @param wait how long the server waits for the members of its cluster
     */
    public Map<String, Object> eraseRevisions(Key key, RevisionScope scope, String reason, Duration wait) {
        return runner.call(AdminCalls.eraseRevisions(key.tableName(), key.bytes(), scope, reason, Author.NONE, wait)
                .in(ledger)
                .within(wait.plus(runner.transport().timeout()))
                .map(ResponseFields::asMap));
    }

    /**
     * The erasures of all ledgers, or only those whose bytes are not gone yet. {@link #scanErasures} needs less memory.
     */
    public List<Erasure> erasures(boolean pendingOnly) {
        return StreamSupport.stream(scanErasures(pendingOnly).spliterator(), false)
                .toList();
    }

    /** Like {@link #erasures}, but requests one page after the other while you iterate. */
    public Iterable<Erasure> scanErasures(boolean pendingOnly) {
        return () -> new ConcatenatedIterator<>(ledgers().stream()
                .map(id -> pagesOf(new ErasureList(id, pendingOnly)))
                .toList());
    }

    private Iterator<Erasure> pagesOf(ErasureList list) {
        return new PagingIterator<>(cursor -> {
            ErasureList.Page page = cursor != null
                    ? runner.call(list.next(cursor))
                    : runner.call(list.first()).orElseGet(() -> runner.call(list.whole()));
            return new Page<>(page.erasures(), page.cursor());
        });
    }

    /**
     * Makes the server write a backup, or bring one up to date.
     *
     * @param name its name in the server's {@code backup_dir}
     * @param longest how long it may take
     */
    public BackupReport backup(String name, Duration longest) {
        return runner.call(AdminCalls.backup(name).within(longest));
    }

    /** Like {@link BlockDbClient#verify}, for a part of the ledger, or against the checkpoints of the scope. */
    public VerifyResult verify(VerifyScope scope, Duration longest) {
        return runner.call(AdminCalls.verify(scope, null).within(longest).map(ResultConverter::verified));
    }

    // ---- Retention and legal holds

    /** The retention rule of each table that has one, and that the caller may use. */
    public Map<String, RetentionRule> retentionRules() {
        Map<String, RetentionRule> rules = new TreeMap<>();
        for (StoreSnapshot.Table table :
                runner.call(EntryCalls.tables(null, false)).tables()) {
            if (!table.retention().equals(RetentionRule.NONE)) {
                rules.put(table.info().name().toString(), table.retention());
            }
        }
        return Collections.unmodifiableMap(rules);
    }

    /**
     * Refuses the erasure of a table's values until they have an age, and returns the table's rule. The period can only
     * grow. {@link RetentionRule#period} reads one such as {@code 10y}.
     */
    public RetentionRule keep(String table, Duration period) {
        return retain(Operation.SetRetention.of(TableName.of(table), period, null));
    }

    /**
     * Has the server erase an erasable table's values once they have an age, and returns the table's rule.
     *
     * @param period zero switches this off
     */
    public RetentionRule eraseAfter(String table, Duration period) {
        return retain(Operation.SetRetention.of(TableName.of(table), null, period));
    }

    private RetentionRule retain(Operation.SetRetention change) {
        return runner.call(AdminCalls.defineTable(List.of(change)).in(ledger).map(EntryCalls::retention));
    }

    /**
     * Stops all erasure of some keys' values until the hold is released. Placing the same hold again has no effect.
     *
     * @param prefix of the keys; empty for all keys of the table
     * @return sequence number of the hold's entry, in the first ledger
     */
    public long placeHold(String name, String table, byte[] prefix, String reason) {
        return entry(AdminCalls.placeHold(new Operation.PlaceHold(name, TableName.of(table), prefix, reason)));
    }

    /**
     * Releases a hold.
     *
     * @param reason may be empty
     * @return sequence number of the entry that releases it, in the first ledger
     */
    public long releaseHold(String name, String reason) {
        return entry(AdminCalls.releaseHold(new Operation.ReleaseHold(name, reason)));
    }

    private long entry(ApiCall<ResponseFields> call) {
        return runner.call(call.in(ledger).map(done -> AdminCalls.commit(ClientWrites.warned(done))))
                .sequence();
    }

    /** The holds that stand, sorted by name. Auditors may ask too. */
    public List<Hold> holds() {
        return runner.call(AdminCalls.holds(null));
    }

    // ---- Signing keys

    /** The keys that sign or have signed, of all ledgers. */
    public List<LedgerKey> signingKeys() {
        return ofEachLedger(id -> new ProofCalls(id, false).keys());
    }

    /**
     * Adds the next key of the member that answers. The old key signs until {@link #rotateKey}, so that clients can get
     * the new one first.
     *
     * @param of the ledger, such as {@link Commit#ledgerId}
     */
    public KeyRotation prepareKey(LedgerId of) {
        return runner.call(new ProofCalls(of, false).prepareKey());
    }

    /**
     * Changes the key that signs. Clients that check proofs then need the new key too.
     *
     * @param of the ledger, such as {@link Commit#ledgerId}
     * @param lost whether no key can sign any more, so that nothing proves the new one
     */
    public KeyRotation rotateKey(LedgerId of, boolean lost) {
        return runner.call(new ProofCalls(of, false).rotateKey(lost));
    }

    // ---- The server and its cluster

    /** The server's {@code /health}, also if it is not healthy. */
    public Map<String, Object> health() {
        return report("/health");
    }

    /** The members of the cluster, its leader and its shards: {@code /cluster/status}. */
    public Map<String, Object> clusterStatus() {
        return report("/cluster/status");
    }

    /** The cluster's {@code /cluster/health}, also if it is not healthy. */
    public Map<String, Object> clusterHealth() {
        return report("/cluster/health");
    }

    /** The moves of shards that are under way or planned: {@code /cluster/balance}. */
    public Map<String, Object> clusterBalance() {
        return report("/cluster/balance");
    }

    private Map<String, Object> report(String path) {
        return runner.call(AdminCalls.report(path).map(ResponseFields::asMap));
    }

    /**
     * Adds a running server to the cluster, and returns when it is a member.
     *
     * @param address its address for clients, such as {@code 10.0.0.4:8080}
     * @param raftAddress its address for the other members, or null for the usual port
     * @param longest how long it may take to copy the ledger
     */
    public void addMember(String node, String address, @Nullable String raftAddress, Duration longest) {
        ResponseFields unused =
                runner.call(AdminCalls.addMember(node, address, raftAddress).within(longest));
    }

    /**
     * Removes a member from the cluster.
     *
     * @param longest how long it may take
     * @throws RefusedException also while shards of the member still move. {@link #clusterStatus} shows them
     */
    public void removeMember(String node, Duration longest) {
        ResponseFields unused = runner.call(AdminCalls.removeMember(node).within(longest));
    }

    /** Asks each ledger for a list, and joins the lists. */
    private <T> List<T> ofEachLedger(Function<@Nullable LedgerId, ApiCall<List<T>>> question) {
        return ledgers().stream()
                .flatMap(each -> runner.call(question.apply(each)).stream())
                .toList();
    }

    /** The ledgers of the shards, or one null without shards. */
    private List<? extends @Nullable LedgerId> ledgers() {
        Optional<List<LedgerId>> shards = runner.call(ProofCalls.USUAL.layout())
                .map(receipt -> TrustedDatabase.layout(receipt).ledgers());
        return shards.isPresent() ? shards.get() : Collections.singletonList(null);
    }

    /**
     * Walks several listings, one after the other. The iterator of {@code Stream.flatMap} would load each of them
     * whole.
     *
     * <p>Threading: one thread at a time.
     */
    private static final class ConcatenatedIterator<T> implements Iterator<T> {
        private final Deque<Iterator<T>> parts;

        ConcatenatedIterator(List<Iterator<T>> parts) {
            this.parts = new ArrayDeque<>(parts);
        }

        @Override
        public boolean hasNext() {
            while (!parts.isEmpty() && !parts.element().hasNext()) {
                parts.remove();
            }
            return !parts.isEmpty();
        }

        @Override
        public T next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return parts.element().next();
        }
    }
}
