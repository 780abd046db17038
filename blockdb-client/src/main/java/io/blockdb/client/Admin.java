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
 * The administrative operations of a server, obtained from {@link BlockDbClient#admin}. Most of them need the role
 * {@code admin}. Reports are returned as maps of strings, numbers, booleans, lists and further maps, with the fields
 * that the server's {@code /docs} page describes.
 *
 * <p>Some calls are not idempotent: adding a principal or group, creating a token, preparing or rotating a key, making
 * a backup, changing retention, releasing a hold and removing a member. The client does not retry these once the
 * request may have reached the server, and throws an {@link OutcomeUnknownException} instead.
 *
 * <p>Thread-safe.
 */
public final class Admin {
    private final ClientCallExecutor runner;
    private final @Nullable LedgerId ledger;

    /**
     * A newly created API token, with its secret.
     *
     * @param token the token's metadata, as the server stores it
     * @param secret the string that a client presents to authenticate. The server cannot show it again
     */
    public record IssuedToken(ApiToken token, String secret) {
        /** Returns the token's id, without the secret. */
        @Override
        public String toString() {
            return "token " + token.id();
        }
    }

    /**
     * Creates the administrative interface of a client.
     *
     * @param ledger the first ledger of the client's verifier keys, to which erasures, retention changes and holds are
     *     addressed; null if the client has no keys
     */
    Admin(ClientCallExecutor runner, @Nullable LedgerId ledger) {
        this.runner = runner;
        this.ledger = ledger;
    }

    // ---- Principals and tokens

    /** Returns all principals (users and service accounts), including removed ones. */
    public List<Principal> principals() {
        return runner.call(AccountCalls.principals());
    }

    /**
     * Adds a principal without permissions, and returns it. Pass its {@link Principal#id}, not its name, to the other
     * methods of this class.
     */
    public Principal addPrincipal(String name) {
        return runner.call(AccountCalls.add(name, null));
    }

    /**
     * Returns all principals, including removed ones, each with the single sign-on subject or group that it is linked
     * to, if any.
     */
    public List<Account> accounts() {
        return runner.call(AccountCalls.accounts());
    }

    /**
     * Adds a principal that represents a single sign-on group, and returns it. It starts without permissions. The
     * group's members get the roles that you grant to it.
     */
    public Principal addGroup(String name, Group group) {
        return runner.call(AccountCalls.addGroup(name, group.issuer(), group.claim(), group.value()));
    }

    /**
     * Grants a role to a principal, and returns the updated principal.
     *
     * @param principal the {@link Principal#id}
     */
    public Principal grant(String principal, Grant grant) {
        return runner.call(AccountCalls.grant(principal, grant));
    }

    /**
     * Revokes a role from a principal, and returns the updated principal.
     *
     * @param principal the {@link Principal#id}
     */
    public Principal revoke(String principal, Grant grant) {
        return runner.call(AccountCalls.revoke(principal, grant));
    }

    /**
     * Removes a principal, and erases its credentials.
     *
     * @param principal the {@link Principal#id}
     */
    public void removePrincipal(String principal) {
        ResponseFields unused = runner.call(AccountCalls.remove(principal));
    }

    /**
     * Sets the password of a principal.
     *
     * @param principal the {@link Principal#id}
     * @param password the new password. The client keeps no reference to the array, so you can clear it afterwards
     */
    public void setPassword(String principal, char[] password) {
        ResponseFields unused = runner.call(AccountCalls.setPassword(principal, password));
    }

    /** Returns the API tokens of all principals, including revoked ones, without their secrets. */
    public List<ApiToken> tokens() {
        return runner.call(AccountCalls.tokens());
    }

    /**
     * Creates an API token for a principal, and returns it with its secret.
     *
     * @param principal the {@link Principal#id}
     * @param label a description that helps people to recognise the token
     * @param lifetime how long the token is valid, in whole seconds; zero means until it is revoked
     * @throws IllegalArgumentException if the lifetime is negative or has a fraction of a second
     */
    public IssuedToken createToken(String principal, String label, Duration lifetime) {
        if (lifetime.getSeconds() < 0 || lifetime.getNano() != 0) {
            throw new IllegalArgumentException(
                    "a token's lifetime is zero or a whole number of seconds, not " + lifetime);
        }
        return runner.call(AccountCalls.createToken(principal, label, lifetime.toSeconds(), IssuedToken::new));
    }

    /** Revokes the API token that has the given {@link ApiToken#id}. */
    public void revokeToken(String id) {
        ResponseFields unused = runner.call(AccountCalls.revokeToken(id));
    }

    // ---- Data

    /**
     * Returns the approximate number of entries in each table, by table name. Tables whose size the caller is not
     * permitted to see are omitted.
     */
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
     * Erases the value of one entry permanently, like {@link BlockDbClient#erase}, and returns the server's report. The
     * report lists the copies and the cluster members that may still have the value.
     *
     * @param wait how long the server waits for the members of its cluster to complete the erasure
     */
    public Map<String, Object> erase(Key key, long sequence, String reason, Duration wait) {
        return runner.call(AdminCalls.erase(key.tableName(), key.bytes(), sequence, reason, Author.NONE, wait)
                .in(ledger)
                .within(wait.plus(runner.transport().timeout()))
                .map(ResponseFields::asMap));
    }

    /**
     * Erases the values of all revisions of a key, or of all but the newest, like {@link BlockDbClient#eraseRevisions}.
     * Returns the same report as {@link #erase}, plus the number of values that remain.
     *
     * @param wait how long the server waits for the members of its cluster to complete the erasure
     */
    public Map<String, Object> eraseRevisions(Key key, RevisionScope scope, String reason, Duration wait) {
        return runner.call(AdminCalls.eraseRevisions(key.tableName(), key.bytes(), scope, reason, Author.NONE, wait)
                .in(ledger)
                .within(wait.plus(runner.transport().timeout()))
                .map(ResponseFields::asMap));
    }

    /**
     * Returns the erasures of all shards in one list. {@link #scanErasures} needs less memory.
     *
     * @param pendingOnly whether to list only the erasures whose bytes have not been removed yet
     */
    public List<Erasure> erasures(boolean pendingOnly) {
        return StreamSupport.stream(scanErasures(pendingOnly).spliterator(), false)
                .toList();
    }

    /**
     * Lists the erasures of all shards, fetching one page at a time as you iterate.
     *
     * @param pendingOnly whether to list only the erasures whose bytes have not been removed yet
     */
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
     * Makes the server create a snapshot backup, or update an existing one, and returns its report.
     *
     * @param name the name of the backup within the server's {@code backup_dir}
     * @param longest the timeout of the request
     */
    public BackupReport backup(String name, Duration longest) {
        return runner.call(AdminCalls.backup(name).within(longest));
    }

    /**
     * Makes the server verify its ledger, like {@link BlockDbClient#verify}, but does not send the remembered
     * checkpoint.
     *
     * @param scope the part of the ledger to verify, and any checkpoints to compare it with. The public keys of the
     *     first checkpoint are used for all of them
     * @param longest the timeout of each attempt
     */
    public VerifyResult verify(VerifyScope scope, Duration longest) {
        return runner.call(AdminCalls.verify(scope, null).within(longest).map(ResultConverter::verified));
    }

    // ---- Retention and legal holds

    /**
     * Returns the retention rules by table name. Omits tables without a rule, and those that the caller has no
     * permission for.
     */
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
     * Sets a table's minimum retention period, and returns the table's new retention rule. The server rejects the
     * erasure of a value that is younger than this period.
     *
     * @param period the minimum retention period, which can be extended but never shortened.
     *     {@link RetentionRule#period} parses a string such as {@code 10y}
     */
    public RetentionRule keep(String table, Duration period) {
        return retain(Operation.SetRetention.of(TableName.of(table), period, null));
    }

    /**
     * Makes the server automatically erase the values of an erasable table once they reach a given age, and returns the
     * table's new retention rule.
     *
     * @param period the age at which a value is erased; zero disables automatic erasure
     */
    public RetentionRule eraseAfter(String table, Duration period) {
        return retain(Operation.SetRetention.of(TableName.of(table), null, period));
    }

    private RetentionRule retain(Operation.SetRetention change) {
        return runner.call(AdminCalls.defineTable(List.of(change)).in(ledger).map(EntryCalls::retention));
    }

    /**
     * Places a legal hold, which prevents all erasure of the covered keys' values until it is released. Placing the
     * same hold again has no effect.
     *
     * @param name the name of the hold, for {@link #releaseHold}
     * @param prefix the prefix of the covered keys; empty for all keys of the table
     * @return the sequence number of the entry that records the hold; with shards, in the first ledger
     */
    public long placeHold(String name, String table, byte[] prefix, String reason) {
        return entry(AdminCalls.placeHold(new Operation.PlaceHold(name, TableName.of(table), prefix, reason)));
    }

    /**
     * Releases the legal hold with the given name.
     *
     * @param reason why the hold is released; may be empty
     * @return the sequence number of the entry that records the release; with shards, in the first ledger
     */
    public long releaseHold(String name, String reason) {
        return entry(AdminCalls.releaseHold(new Operation.ReleaseHold(name, reason)));
    }

    private long entry(ApiCall<ResponseFields> call) {
        return runner.call(call.in(ledger).map(done -> AdminCalls.commit(ClientWrites.warned(done))))
                .sequence();
    }

    /** Returns the active legal holds, sorted by name. Auditors may also call this method. */
    public List<Hold> holds() {
        return runner.call(AdminCalls.holds(null));
    }

    // ---- Signing keys

    /** Returns the public halves of the current and retired signing keys of all ledgers. */
    public List<LedgerKey> signingKeys() {
        return ofEachLedger(id -> new ProofCalls(id, false).keys());
    }

    /**
     * Prepares a key rotation by adding the next signing key of the member that handles the request. The old key keeps
     * signing until {@link #rotateKey}, so that you can distribute the new public key first.
     *
     * @param of the ledger whose key is prepared, such as {@link Commit#ledgerId}
     */
    public KeyRotation prepareKey(LedgerId of) {
        return runner.call(new ProofCalls(of, false).prepareKey());
    }

    /**
     * Rotates the signing key of the member that handles the request. Clients that check proofs then also need the new
     * public key.
     *
     * @param of the ledger whose key is rotated, such as {@link Commit#ledgerId}
     * @param lost true if no existing key can sign any more. No old key then signs the transition, so nothing
     *     authenticates the new key
     */
    public KeyRotation rotateKey(LedgerId of, boolean lost) {
        return runner.call(new ProofCalls(of, false).rotateKey(lost));
    }

    // ---- The server and its cluster

    /** Returns the server's {@code /health} report, even if the server is unhealthy. */
    public Map<String, Object> health() {
        return report("/health");
    }

    /** Returns the {@code /cluster/status} report: the cluster's members, leader and shards. */
    public Map<String, Object> clusterStatus() {
        return report("/cluster/status");
    }

    /** Returns the {@code /cluster/health} report, even if the cluster is unhealthy. */
    public Map<String, Object> clusterHealth() {
        return report("/cluster/health");
    }

    /** Returns the {@code /cluster/balance} report: the moves of shard replicas that are in progress or planned. */
    public Map<String, Object> clusterBalance() {
        return report("/cluster/balance");
    }

    private Map<String, Object> report(String path) {
        return runner.call(AdminCalls.report(path).map(ResponseFields::asMap));
    }

    /**
     * Adds a running server to the cluster, and waits until it is a member.
     *
     * @param node the new member's {@code node_id}
     * @param address the new member's address for clients, such as {@code 10.0.0.4:8080}
     * @param raftAddress the new member's address for Raft traffic, or null for the default port
     * @param longest the timeout of each attempt, which must allow for copying the ledger
     */
    public void addMember(String node, String address, @Nullable String raftAddress, Duration longest) {
        ResponseFields unused =
                runner.call(AdminCalls.addMember(node, address, raftAddress).within(longest));
    }

    /**
     * Removes a member from the cluster, and waits until that change is committed.
     *
     * @param node the member's {@code node_id}
     * @param longest the timeout of the request
     * @throws RefusedException if the server rejects the request, for example while the member's shards are still being
     *     moved. {@link #clusterStatus} shows those shards
     */
    public void removeMember(String node, Duration longest) {
        ResponseFields unused = runner.call(AdminCalls.removeMember(node).within(longest));
    }

    /**
     * The leader of one shard before and after {@link #transferLeadership}.
     *
     * @param shard the shard's number; 0 in an unsharded cluster
     * @param formerLeader the {@code node_id} of the leader before the request
     * @param leader the {@code node_id} of the leader after the request
     */
    public record ShardLeader(int shard, String formerLeader, String leader) {}

    /**
     * Makes another member the leader, and waits until it is elected. In a sharded cluster, the balancer returns a
     * shard's leadership after 10 minutes, or when the former leader has restarted.
     *
     * @param from the {@code node_id} of the member whose leadership is transferred, or null for whichever member leads
     * @param to the new leader's {@code node_id}, or null for any other healthy member
     * @param shard the only shard to transfer, or null for all. Shards that {@code to} does not hold then keep their
     *     leader
     * @param longest the timeout of each attempt
     * @return the leader of each selected shard; one element in an unsharded cluster
     * @throws RefusedException if the server rejects the request, for example because the new leader is down or behind
     */
    public List<ShardLeader> transferLeadership(
            @Nullable String from, @Nullable String to, @Nullable Integer shard, Duration longest) {
        return runner.call(AdminCalls.transferLeadership(from, to, shard).within(longest)).stream()
                .map(each -> new ShardLeader(each.shard(), each.formerLeader(), each.leader()))
                .toList();
    }

    /** Sends a request to each ledger, and concatenates the returned lists. */
    private <T> List<T> ofEachLedger(Function<@Nullable LedgerId, ApiCall<List<T>>> request) {
        return ledgers().stream()
                .flatMap(each -> runner.call(request.apply(each)).stream())
                .toList();
    }

    /**
     * Returns the ids of all shards' ledgers. Without shards, returns a single null, which addresses the only ledger.
     */
    private List<? extends @Nullable LedgerId> ledgers() {
        Optional<List<LedgerId>> shards = runner.call(ProofCalls.USUAL.layout())
                .map(receipt -> TrustedDatabase.layout(receipt).ledgers());
        return shards.isPresent() ? shards.get() : Collections.singletonList(null);
    }

    /**
     * Concatenates several iterators lazily. The iterator of {@code Stream.flatMap} would load each listing into memory
     * as a whole.
     *
     * <p>Not thread-safe.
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
