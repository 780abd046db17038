package io.blockdb.cli.trust;

import io.blockdb.base.Author;
import io.blockdb.base.LedgerId;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.backend.remote.RemoteStore;
import io.blockdb.cli.check.TrustedKeys;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.EndUserOption;
import io.blockdb.client.OutcomeUnknownException;
import io.blockdb.client.ProvedCommit;
import io.blockdb.client.RefusedException;
import io.blockdb.client.trust.TrustedDatabase;
import io.blockdb.client.trust.WriteCheck;
import io.blockdb.client.wire.TxCalls;
import io.blockdb.client.wire.Write;
import io.blockdb.db.Commit;
import io.blockdb.db.WriteBatch;
import io.blockdb.service.Consistency;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options of commands that write a batch or begin a transaction. With {@code --verified}, this class also verifies
 * that the ledger contains the write.
 */
public final class VerifiedWrite {
    @Option(
            names = "--verified",
            description = "Succeed only after verifying a proof that the ledger contains the write.")
    private boolean verified;

    @Option(
            names = "--verifier-key",
            paramLabel = "VKEY",
            split = TrustedKeys.SEPARATOR,
            splitSynopsisLabel = ",",
            description = "With --verified: the trusted public keys or key list; default: the keys stored by the"
                    + " previous check.")
    private List<String> verifierKeys = new ArrayList<>();

    @Mixin
    private EndUserOption endUser;

    /** Returns the end user and the reference to record with the write. */
    public Author onBehalfOf() {
        return endUser.author();
    }

    /** Returns whether {@code --verified} is given. */
    public boolean asked() {
        if (!verified && !verifierKeys.isEmpty()) {
            throw new UsageException("--verifier-key needs --verified");
        }
        return verified;
    }

    /**
     * Writes a batch. With {@code --verified}, also verifies the write and prints the verdict, and takes the returned
     * commit from the proof.
     */
    public Commit write(CliSession session, Database db, WriteBatch batch) throws IOException {
        batch.onBehalfOf(onBehalfOf());
        if (!asked()) {
            return db.write(batch);
        }
        var store = db.writable();
        CheckedDatabase checked = checked(session, db);
        WriteCheck check = check(session, checked);
        List<Write> writes = RemoteStore.writes(batch);
        writes.forEach(check::sent);
        requireKeys(session, db, checked, writes);
        String id = WriteCheck.newRequestId();
        WriteResult unverified = Task.await(store.write(batch.requestId(id), Runnable::run));
        ProvedCommit proved;
        try {
            proved = check.batch(id, ledger(unverified), unverified.commit().existing());
        } catch (OutcomeUnknownException e) {
            throw CheckedDatabase.unproved(session, e);
        } catch (RefusedException e) {
            throw new io.blockdb.db.RefusedException(
                    io.blockdb.db.RefusedException.Reason.DUPLICATE_KEY, List.of(), e.detail());
        }
        return report(session, checked, proved).commit();
    }

    /** Begins a transaction. With {@code --verified}, its commit verifies the writes and prints the verdict. */
    public Tx begin(CliSession session, Database db) throws IOException {
        if (!asked()) {
            return Task.await(db.writable().begin(options(null)));
        }
        CheckedDatabase checked = checked(session, db);
        WriteCheck check = check(session, checked);
        requireKeys(session, db, checked, List.of());
        if (!(db instanceof RemoteDatabase server)) {
            String id = WriteCheck.newRequestId();
            return new VerifiedTx(Task.await(db.writable().begin(options(id))), id, session, checked, check);
        }
        String nonce = WriteCheck.newNonce();
        TxCalls calls = server.execute(TxCalls.begin(false, nonce, onBehalfOf()));
        try {
            WriteCheck.requireFresh(calls.id(), nonce);
        } catch (RuntimeException e) {
            throw CheckedDatabase.failure(session, e);
        }
        return new VerifiedTx(server.transaction(calls), calls.id(), session, checked, check);
    }

    private Tx.Options options(@Nullable String id) {
        return new Tx.Options(id, onBehalfOf().toString(), false, Consistency.LINEARIZABLE);
    }

    private CheckedDatabase checked(CliSession session, Database db) throws IOException {
        try {
            return new CheckedDatabase(session, db, TrustedKeys.current("--verifier-key", verifierKeys), null);
        } catch (RuntimeException e) {
            throw CheckedDatabase.failure(session, e);
        }
    }

    /**
     * Throws unless a trusted key signs for every ledger that the writes go to.
     *
     * @param writes the batch's writes; empty for a transaction, which may write to any ledger
     */
    private static void requireKeys(CliSession session, Database db, CheckedDatabase checked, List<Write> writes)
            throws IOException {
        TrustedDatabase trusted = checked.trusted();
        List<LedgerId> ledgers = writes.isEmpty()
                ? trusted.all()
                : writes.stream()
                        .map(write -> trusted.ledgerOf(write.table(), write.key()))
                        .distinct()
                        .toList();
        try {
            for (LedgerId ledger : ledgers) {
                checked.requireSigningKey(db, ledger);
            }
        } catch (RuntimeException e) {
            throw CheckedDatabase.failure(session, e);
        }
    }

    private WriteCheck check(CliSession session, CheckedDatabase checked) throws IOException {
        try {
            return new WriteCheck(checked.trusted(), onBehalfOf());
        } catch (RuntimeException e) {
            throw CheckedDatabase.failure(session, e);
        }
    }

    /**
     * Prints the verdict of a verified write. Returns the location of its first new entry, or of its first entry if all
     * existed already.
     */
    static WriteResult report(CliSession session, CheckedDatabase checked, ProvedCommit proved) throws IOException {
        ProvedCommit.Place location = proved.entries().stream()
                .filter(each -> !each.existing())
                .findFirst()
                .orElse(proved.entries().get(0));
        print(
                session,
                checked,
                (proved.existing() ? "The ledger had this already" : "The ledger has what was sent") + ", at sequence "
                        + location.sequence() + " in block " + CountFormat.format(location.height()),
                proved);
        Commit commit = new Commit(
                location.sequence(),
                proved.entries().size(),
                location.height(),
                location.blockHash(),
                location.timestamp(),
                proved.existing());
        return new WriteResult(commit, location.ledger().toString(), proved.transaction());
    }

    static void print(CliSession session, CheckedDatabase checked, String sentence, ProvedCommit proved)
            throws IOException {
        checked.remember();
        CheckedDatabase.print(
                session,
                sentence,
                "Open: a part of the write is not proved",
                CheckedDatabase.noted(session, proved.verdict()));
    }

    static @Nullable LedgerId ledger(WriteResult unverified) {
        return unverified.ledger().matches("[0-9a-f]{32}") ? LedgerId.parse(unverified.ledger()) : null;
    }
}
