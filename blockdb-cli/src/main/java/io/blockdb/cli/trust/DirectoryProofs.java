package io.blockdb.cli.trust;

import io.blockdb.base.Author;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.client.AsOf;
import io.blockdb.client.trust.UntrustedEvidenceSource;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.Wanted;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.service.DiffResult;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.EntryKey;
import io.blockdb.service.LedgerEvidence;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ReceiptRights;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Supplies proofs from a local data directory with one ledger, so that the client's verifier can check it like a
 * server.
 *
 * @param cannotSign the error message for when a new checkpoint is needed; null if the database is open for writing
 */
record DirectoryProofs(Database db, @Nullable String cannotSign) implements UntrustedEvidenceSource {
    private static final int PAGE = 1000;
    private static final long PAGE_BYTES = 4 << 20;

    private interface Reading<T> {
        T get() throws IOException;
    }

    private static <T> T read(Reading<T> reading) {
        try {
            return reading.get();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private BlockDb engine() {
        return EmbeddedDatabase.engine(db);
    }

    @Override
    public UntrustedEvidenceSource cosigned() {
        return this;
    }

    @Override
    public List<VerifierKey> keys(@Nullable LedgerId ledger) {
        return read(engine()::keys).stream().map(LedgerKey::key).toList();
    }

    @Override
    public @Nullable Receipt layout() {
        return null;
    }

    @Override
    public Checkpoint checkpoint(@Nullable LedgerId ledger, long atLeast) {
        return read(() -> {
            Checkpoint newest = engine().newestCheckpoint();
            if (newest != null && newest.treeSize() >= Math.min(atLeast, db.height() + 1)) {
                return newest;
            }
            if (cannotSign != null) {
                throw new IOException(cannotSign);
            }
            return engine().checkpoint();
        });
    }

    @Override
    public @Nullable GrowthProof growth(@Nullable LedgerId ledger, long from, long to) {
        try {
            return new GrowthProof(read(() -> engine().consistency(from, to)), null);
        } catch (IllegalArgumentException e) {
            return null; // the ledger has fewer blocks
        }
    }

    @Override
    public @Nullable Receipt receipt(@Nullable LedgerId ledger, TableName table, byte[] key, @Nullable Long sequence) {
        long wanted =
                sequence != null ? sequence : read(() -> engine().snapshot().newestSequence(table, key));
        if (wanted < 0) {
            return null;
        }
        Checkpoint unused =
                checkpoint(ledger, read(() -> engine().blockOf(wanted)).height() + 1);
        return read(() -> db.proofs().receipt(new EntryKey(wanted, table, key)));
    }

    @Override
    public Receipt receipt(@Nullable LedgerId ledger, long sequence) {
        return read(() -> engine().receipt(sequence));
    }

    @Override
    public Bundle bundle(String transaction, Wanted wanted) {
        throw new IllegalStateException("one ledger has no transaction over shards");
    }

    @Override
    public StateProof state(LedgerId ledger, StateQuestion question) {
        return read(() -> db.proofs().prove(question));
    }

    private LedgerEvidence evidence() {
        return new LedgerEvidence(engine(), () -> checkpoint(null, Long.MAX_VALUE), null);
    }

    @Override
    public MomentProof moment(TableName table, AsOf asOf) {
        // The proof must contain the block's timestamp, but includes the block's header only if a time is requested. So
        // for a fixed height, request an arbitrary time.
        boolean fixed = !asOf.heights().isEmpty();
        Long micros = fixed ? Long.valueOf(0) : asOf.point().micros();
        return read(() -> {
            long height = db.read(asOf.point()).cut().height(0);
            return new MomentProof(List.of(evidence().moment(height, micros, fixed, ReceiptRights.ALL)), List.of());
        });
    }

    @Override
    public boolean provesWrites() {
        return true;
    }

    @Override
    public @Nullable WriteProof batch(String requestId, Author onBehalfOf, @Nullable LedgerId ledger) {
        return read(() -> Optional.ofNullable(evidence()
                        .ofRequest(
                                onBehalfOf.through(db.author()).toString(),
                                requestId.getBytes(StandardCharsets.UTF_8))))
                .map(this::withStart)
                .orElse(null);
    }

    @Override
    public @Nullable WriteProof transaction(String id) {
        return read(() -> Optional.ofNullable(evidence().ofTransaction(id)))
                .map(this::withStart)
                .orElse(null);
    }

    private WriteProof withStart(WriteProof proof) {
        Bundle.Part part = proof.parts().get(0);
        return proof.showsStart()
                ? proof
                : new WriteProof(
                        List.of(part.withPrevious(receipt(null, part.firstSequence() - 1))), null, proof.salts());
    }

    /**
     * Lists one page of keys with their sequences. The cursor is the page's first key in hex, or null for the first
     * page.
     */
    @Override
    public Hints scan(
            @Nullable LedgerId ledger,
            TableName table,
            KeyRange range,
            AsOf asOf,
            @Nullable String cursor,
            @Nullable Integer limit) {
        KeyRange rest = cursor == null ? range : KeyRange.between(HexFormat.of().parseHex(cursor), range.to());
        int maxKeys = Objects.requireNonNullElse(limit, PAGE);
        return read(() -> {
            List<Hint> hints = new ArrayList<>();
            try (ScanCursor keys =
                    db.read(asOf.point()).scan(new StoreScan(table, rest, EntryDetail.KEY, false, true, maxKeys))) {
                while (keys.next()) {
                    if (hints.size() == maxKeys) {
                        return new Hints(hints, HexFormat.of().formatHex(keys.key()), asOf.heights());
                    }
                    hints.add(new Hint(keys.key(), keys.sequence()));
                }
            }
            return new Hints(hints, null, asOf.heights());
        });
    }

    /**
     * Lists one page of a key's revisions. The cursor is the page's first sequence in decimal, or null for the first
     * page.
     */
    @Override
    public Hints history(TableName table, byte[] key, @Nullable String cursor) {
        StoreSnapshot.History page =
                read(() -> db.now().history(table, key, cursor == null ? 0 : Long.parseLong(cursor), PAGE, PAGE_BYTES));
        return new Hints(
                page.revisions().stream()
                        .map(entry -> new Hint(key, entry.revision().sequence()))
                        .toList(),
                page.next() < 0 ? null : Long.toString(page.next()),
                List.of());
    }

    @Override
    public DiffResult diff(@Nullable ReadPoint from, ReadPoint to, DiffQuery query) {
        return read(() -> db.read(to).diff(from, query));
    }
}
