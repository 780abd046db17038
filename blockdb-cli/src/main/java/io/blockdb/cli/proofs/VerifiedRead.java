package io.blockdb.cli.proofs;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.database.DatabaseProvider;
import io.blockdb.cli.frame.CliSession;
import io.blockdb.cli.frame.RemoteDatabaseProvider;
import io.blockdb.cli.frame.RemoteShards;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.Signer;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.service.Entry;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * {@code --verified} and {@code --proved}: decides which ledger must prove a key, and whose signatures count there. With shards, shard 0
 * proves the layout first.
 *
 * <p>Threading: one thread; used once.
 */
public final class VerifiedRead {
    private final CliSession session;
    private final DatabaseProvider source;
    private final LedgerTrustStore memory;
    private final @Nullable RemoteShards shards;

    /** In the order of the shards. */
    private final List<LedgerId> ledgers;

    private final Set<VerifierKey> trusted = new LinkedHashSet<>();

    /** Whether the keys come from the database itself, and the user has not confirmed them. */
    private final boolean firstContact;

    /** @param given verifier keys that the user trusts; may be empty */
    public VerifiedRead(CliSession session, DatabaseProvider source, List<String> given) throws IOException {
        this.session = session;
        this.source = source;
        this.memory = LedgerTrustStore.of(session.streams());
        List<VerifierKey> named = named(source);
        this.shards = RemoteShards.of(source);
        this.ledgers = shards == null
                ? List.of(named.get(0).origin().ledgerId())
                : shards.layout().ledgers();
        checkServer();
        for (LedgerId ledger : ledgers) {
            trusted.addAll(memory.keys(ledger));
        }
        trust(TrustedKeys.parse("--verifier-key", given));
        this.firstContact = trusted.isEmpty();
        if (firstContact) {
            trusted.addAll(named);
            for (int shard = 1; shards != null && shard < ledgers.size(); shard++) {
                trusted.addAll(named(shards.shard(shard)));
            }
        }
    }

    private void trust(List<VerifierKey> given) throws IOException {
        for (VerifierKey key : given) {
            if (!ledgers.contains(key.origin().ledgerId())) {
                throw new IOException("the key of --verifier-key belongs to ledger "
                        + key.origin().ledgerId() + ", and the database is ledger " + ledgers.get(0)
                        + ". Nothing is shown");
            }
            trusted.add(key);
        }
    }

    /** Refuses a server that serves another ledger than before: it could hide a changed history that way. */
    private void checkServer() throws IOException {
        if (source instanceof RemoteDatabaseProvider remote) {
            LedgerId before = memory.ledgerOf(remote.address());
            if (before != null && !before.equals(ledgers.get(0))) {
                throw new IOException(
                        remote.address() + " served ledger " + before + " before, and serves ledger " + ledgers.get(0)
                                + " now. Nothing is shown. If another database is served there on purpose, remove "
                                + memory.server(remote.address()));
            }
        }
    }

    /** The keys that a ledger lists. */
    private static List<VerifierKey> named(DatabaseProvider ledger) throws IOException {
        List<VerifierKey> named = ledger.reading(db -> db.proofs().keys()).stream()
                .map(LedgerKey::key)
                .toList();
        if (named.isEmpty()) {
            throw new IOException("the database lists no key that signs for it: nothing can be proved");
        }
        return named;
    }

    /** Returns the revision as its receipt proves it, or null if it is not proved; then an error was printed. */
    public @Nullable Entry proved(Entry found) throws IOException {
        VerifiedLedger ledger =
                ledgerOf(found.revision().table(), found.revision().key());
        Entry proved = ledger == null ? null : ledger.proved(found);
        if (proved != null) {
            remember();
        }
        return proved;
    }

    /** Whether the ledger of a key continues the remembered checkpoint. If not, an error was printed. */
    public boolean continues(TableName table, byte[] key) throws IOException {
        VerifiedLedger ledger = ledgerOf(table, key);
        boolean continues = ledger != null && ledger.continues();
        if (continues) {
            remember();
        }
        return continues;
    }

    /** Null if the layout is not proved; then an error was printed. */
    private @Nullable VerifiedLedger ledgerOf(TableName table, byte[] key) throws IOException {
        return ledgerAt(shards == null ? 0 : shards.shardOf(table, key));
    }

    /** The shards that together answer a question. */
    List<Integer> shardsOf(StateQuestion question) {
        return shards != null && question.isAboutOneKey()
                ? List.of(shards.shardOf(question.table(), question.key()))
                : IntStream.range(0, ledgers.size()).boxed().toList();
    }

    /** The keys that are trusted so far, as one signer. */
    Keyring keyring() {
        return new Keyring(List.of(new Signer(List.copyOf(trusted))), 1);
    }

    /** Null if the layout is not proved; then an error was printed. */
    @Nullable
    VerifiedLedger ledgerAt(int shard) throws IOException {
        if (shards == null) {
            return verified(0, source);
        }
        DatabaseProvider first = signedByTrusted(shards, 0);
        RemoteShards signed = RemoteShards.of(first);
        if (signed == null || !signed.layout().equals(shards.layout())) {
            throw new IOException("the server has given two different layouts of its shards. Nothing is shown");
        }
        if (!verified(0, first).has(signed.receipt())) {
            return null;
        }
        for (VerifierKey founder : shards.layout().firstKeys()) {
            if (keys(founder.origin().ledgerId()).isEmpty()) {
                trusted.add(founder);
            }
        }
        return verified(shard, shard == 0 ? first : signedByTrusted(shards, shard));
    }

    /** If the member that answers may sign with a key that is not trusted, all members of the shard are asked. */
    private DatabaseProvider signedByTrusted(RemoteShards served, int shard) throws IOException {
        return trusted.containsAll(named(served.shard(shard))) ? served.shard(shard) : served.cosigned(shard);
    }

    private VerifiedLedger verified(int shard, DatabaseProvider ledger) {
        try {
            Signer signer = new Signer(keys(ledgers.get(shard)));
            return new VerifiedLedger(session, ledger, memory, new CheckpointVerifier(List.of(signer), 1));
        } catch (IllegalArgumentException e) {
            throw new UsageException("--verifier-key: " + e.getMessage() + " for ledger " + ledgers.get(shard));
        }
    }

    private List<VerifierKey> keys(LedgerId ledger) {
        return trusted.stream()
                .filter(key -> key.origin().ledgerId().equals(ledger))
                .toList();
    }

    /** Remembers the keys of the ledgers and the server's ledger, once something was proved. */
    void remember() throws IOException {
        for (LedgerId ledger : ledgers) {
            List<VerifierKey> keys = keys(ledger);
            if (!keys.equals(memory.keys(ledger))) {
                memory.rememberKeys(ledger, keys);
            }
            if (firstContact) {
                session.messages()
                        .note("ledger " + ledger
                                + " is seen for the first time: its key is trusted from now on. Compare it"
                                + " with the one that its owner gives you: " + keys.get(keys.size() - 1));
            }
        }
        if (source instanceof RemoteDatabaseProvider remote && memory.ledgerOf(remote.address()) == null) {
            memory.rememberLedger(remote.address(), ledgers.get(0));
        }
    }
}
