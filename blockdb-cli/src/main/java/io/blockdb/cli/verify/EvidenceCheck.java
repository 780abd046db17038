package io.blockdb.cli.verify;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.backend.remote.RemotePeriods;
import io.blockdb.cli.check.LedgerRoots;
import io.blockdb.cli.check.ProofInput;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.RemoteShards;
import io.blockdb.cli.options.RootCommand;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Principals;
import io.blockdb.db.RootClaim;
import io.blockdb.db.VerifyReport;
import io.blockdb.evidence.AuditFindings;
import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.EvidenceAudit;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.VerifierKey;
import io.blockdb.service.BreakReader;
import io.blockdb.service.LocalStore;
import io.blockdb.service.Replica;
import io.blockdb.service.Store;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Implements {@code verify --evidence}: reruns an evidence file's query in a directory or on a server, using
 * {@link EvidenceAudit}, and reports the differences. It writes nothing to a ledger.
 *
 * @param page the hash of the HTML page that encloses the file's data
 */
record EvidenceCheck(String file, Evidence evidence, Hash page) {
    /** A shard paired with the principals of shard 0, the only shard that stores them. */
    private record Shard(BlockDb database, Principals principals) implements Replica {}

    static EvidenceCheck read(CliSession session, String file) throws IOException {
        try (ProofInput input = new ProofInput(session, file)) {
            EvidencePage.ParsedPage opened = input.evidence();
            return new EvidenceCheck(file, EvidenceChecker.checkWithOwnKeys(opened.data()), opened.page());
        } catch (MalformedException | ProofException e) {
            throw new IOException(
                    "--evidence: " + file + " is not a valid evidence file, so nothing was verified: " + e.getMessage(),
                    e);
        }
    }

    /**
     * Returns the file's checkpoints, for {@code verify} to compare with the ledgers. Rerunning the query proves
     * nothing about the file unless the ledgers extend these checkpoints.
     */
    List<RootClaim> claims(List<VerifierKey> keys) {
        return evidence.parts().stream()
                .map(part -> new RootClaim(file, part.beginning().head(), keys))
                .toList();
    }

    /**
     * Compares the evidence file with a database that has passed verification. Returns that verification's report, with
     * one failure for each difference.
     */
    VerifyReport addTo(VerifyReport report, RootCommand root, DatabaseProvider source) throws IOException {
        // Check the HTML page too: it is what people read, and a modified page can show anything even if the data is
        // genuine.
        if (!page.equals(evidence.parts().get(0).beginning().page())) {
            return withFindings(
                    report,
                    List.of("the file was changed after it was made: the page around its data is not the sealed one"),
                    0,
                    List.of());
        }
        List<LedgerId> ledgers = new LedgerRoots(root, source).ledgers();
        RemoteDatabase server = RemoteShards.serverOf(source);
        AuditFindings found;
        try {
            found = server != null
                    ? onServer(server, ledgers)
                    : inDirectory(
                            new ShardDirectories(Objects.requireNonNull(source.directory()), root.options()),
                            ledgers.size(),
                            new ArrayList<>());
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "--evidence: the question of " + file + " cannot be asked here: " + e.getMessage(), e);
        }
        List<String> notes = new ArrayList<>(found.notes());
        if (!EvidencePage.isKnown(page)) {
            notes.add("only the file's data was compared. This release does not know the page around it, which may show"
                    + " something else in a browser: read the records with 'check' or check.html");
        }
        return withFindings(report, found.differences(), found.omitted(), notes);
    }

    private VerifyReport withFindings(VerifyReport report, List<String> differences, long omitted, List<String> notes) {
        return new VerifyReport(
                report.blocks(),
                report.entries(),
                report.bytes(),
                report.micros(),
                report.direct(),
                differences.stream()
                        .map(text -> new VerifyReport.Failure(file, 0, -1, text))
                        .toList(),
                omitted,
                Stream.concat(report.notes().stream(), notes.stream()).toList());
    }

    private AuditFindings onServer(RemoteDatabase server, List<LedgerId> ledgers) throws IOException {
        List<Store> stores = new ArrayList<>();
        for (LedgerId ledger : ledgers) {
            stores.add(server.ledger(ledger, false).store());
        }
        return EvidenceAudit.of(evidence, stores, new RemotePeriods(server)::recording);
    }

    /**
     * Opens the remaining shards recursively, and then runs the comparison. All shards must be open at once, because
     * the records in which a connector notes its recording gaps may be in any shard.
     */
    private AuditFindings inDirectory(ShardDirectories directories, int shards, List<BlockDb> open) throws IOException {
        if (open.size() == shards) {
            return EvidenceAudit.of(
                    evidence,
                    open.stream()
                            .map(db -> new LocalStore(new Shard(db, open.get(0).principals())))
                            .toList(),
                    (table, from, to) -> BreakReader.of(open, from, to).recording(table));
        }
        if (!directories.held().contains(open.size())) {
            throw new IOException("shard " + open.size() + " is not in this directory: ask a server, with --url");
        }
        try (BlockDb db = directories.open(open.size())) {
            open.add(db);
            return inDirectory(directories, shards, open);
        }
    }
}
