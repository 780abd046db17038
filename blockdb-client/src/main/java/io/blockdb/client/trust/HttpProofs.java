package io.blockdb.client.trust;

import io.blockdb.base.Author;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.client.AsOf;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.DiffCalls;
import io.blockdb.client.wire.EntryCalls;
import io.blockdb.client.wire.PagedQuery;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.ProvedTables;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.Wanted;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.TailedProof;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.service.Cut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Fetches proofs and listings from a server's HTTP API. It verifies nothing.
 *
 * @param cosigns whether to request the signatures of all members that hold a ledger, instead of only the responding
 *     member's
 */
public record HttpProofs(Sender sender, boolean cosigns) implements UntrustedEvidenceSource {
    /** Executes API calls, and reports their failures as the client's unchecked exceptions. */
    public interface Sender {
        /** Sends a call, and blocks until its result arrives. */
        <T> T call(ApiCall<T> call);
    }

    @Override
    public HttpProofs cosigned() {
        return new HttpProofs(sender, true);
    }

    private ProofCalls of(@Nullable LedgerId ledger) {
        return new ProofCalls(ledger, cosigns);
    }

    private <T> @Nullable T ifPresent(ApiCall<T> call) {
        return sender.call(call.orEmptyIf(ApiProblem::isAbsence)).orElse(null);
    }

    @Override
    public List<VerifierKey> keys(@Nullable LedgerId ledger) {
        return sender.call(of(ledger).keys()).stream().map(LedgerKey::key).toList();
    }

    @Override
    public @Nullable Receipt layout() {
        return sender.call(of(null).layout()).orElse(null);
    }

    @Override
    public Checkpoint checkpoint(@Nullable LedgerId ledger, long atLeast) {
        return sender.call(of(ledger).checkpoint(atLeast));
    }

    @Override
    public GrowthProof growth(@Nullable LedgerId ledger, long from, long to) {
        return sender.call(of(ledger).consistency(from, to));
    }

    @Override
    public @Nullable Receipt receipt(@Nullable LedgerId ledger, TableName table, byte[] key, @Nullable Long sequence) {
        return ifPresent(of(ledger).receipt(table, key, sequence));
    }

    @Override
    public @Nullable Receipt receipt(@Nullable LedgerId ledger, long sequence) {
        return ifPresent(of(ledger).receipt(sequence));
    }

    @Override
    public Bundle bundle(String transaction, Wanted wanted) {
        return sender.call(of(null).wanting(wanted).bundle(transaction));
    }

    @Override
    public StateProof state(LedgerId ledger, StateQuestion question) {
        return sender.call(of(ledger).state(question, ProvedTables.LIMIT_MAX));
    }

    @Override
    public TailedProof stateWithTail(LedgerId ledger, StateQuestion question, boolean aged, TailedProof.Known known) {
        return sender.call(of(ledger).stateWithTail(question, aged ? question.atLeast() : 0, known));
    }

    @Override
    public @Nullable MomentProof moment(TableName table, AsOf asOf) {
        return sender.call(of(null).moment(table, at(asOf)).orEmptyIf(ApiProblem::isUnknownRoute))
                .orElse(null);
    }

    private static @Nullable Object at(AsOf asOf) {
        Instant time = asOf.time();
        return time != null ? time.truncatedTo(ChronoUnit.MICROS) : asOf.equals(AsOf.NOW) ? null : asOf;
    }

    @Override
    public boolean provesWrites() {
        return sender.call(of(null).written(null, Author.NONE, null, null).orEmptyIf(ApiProblem::isUnknownRoute))
                .isPresent();
    }

    @Override
    public @Nullable WriteProof batch(String requestId, Author onBehalfOf, @Nullable LedgerId ledger) {
        return sender.call(of(null).written(requestId, onBehalfOf, ledger, null))
                .orElse(null);
    }

    @Override
    public @Nullable WriteProof transaction(String id) {
        return sender.call(of(null).written(null, Author.NONE, null, id)).orElse(null);
    }

    @Override
    public Hints scan(
            @Nullable LedgerId ledger,
            TableName table,
            KeyRange range,
            AsOf asOf,
            @Nullable String cursor,
            @Nullable Integer limit) {
        return sender.call(PagedQuery.scan(table, range, false, true)
                .page(EntryDetail.KEY, at(asOf), cursor, limit)
                .in(ledger)
                .map(HttpProofs::hints));
    }

    @Override
    public Hints scanWithReceipts(
            @Nullable LedgerId ledger, TableName table, KeyRange range, AsOf asOf, @Nullable String cursor) {
        PagedQuery.PageWithReceipts page = sender.call(PagedQuery.scan(table, range, false, true)
                .pageWithReceipts(at(asOf), cursor, cosigns)
                .in(ledger));
        Hints listed = hints(page.keys());
        List<Hint> entries = new ArrayList<>();
        for (Hint hint : listed.entries()) {
            entries.add(new Hint(hint.key(), hint.sequence(), page.receipts().get(entries.size())));
        }
        return new Hints(entries, listed.cursor(), listed.heights());
    }

    @Override
    public Hints history(TableName table, byte[] key, @Nullable String cursor) {
        return Optional.ofNullable(
                        ifPresent(EntryCalls.history(table, key, cursor, null).map(HttpProofs::hints)))
                .orElse(new Hints(List.of(), null, List.of()));
    }

    private static Hints hints(PagedQuery.Page page) {
        Cut cut = page.cut();
        return new Hints(
                page.entries().stream()
                        .map(entry -> new Hint(
                                entry.revision().key(), entry.revision().sequence()))
                        .toList(),
                page.cursor(),
                cut == null ? List.of() : cut.heights());
    }

    @Override
    public DiffResult diff(@Nullable ReadPoint from, ReadPoint to, DiffQuery query) {
        return sender.call(DiffCalls.page(from, to, query, true));
    }
}
