package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Fetches proofs and keys. It proves nothing; {@link TrustedDatabase} does. A null ledger is the only one, or shard 0.
 *
 * <p>Threading: any thread.
 */
final class ServedProofs {
    private static final Key LAYOUT = Key.of(ShardLayout.TABLE.toString(), ShardLayout.KEY);

    private final Transport transport;
    private final Duration timeout;
    private final boolean cosigned;

    /** @param cosigned whether to ask for the signatures of all members that hold a ledger */
    ServedProofs(Transport transport, Duration timeout, boolean cosigned) {
        this.transport = transport;
        this.timeout = timeout;
        this.cosigned = cosigned;
    }

    ServedProofs cosigned() {
        return new ServedProofs(transport, timeout, true);
    }

    private Call signed(Paths path, String accept) {
        return Call.get(path.withFlag("cosigned", cosigned).toString(), accept, timeout);
    }

    static Paths ofKey(Key key) {
        return Paths.ofKey("/api/v1/receipt/", key);
    }

    Optional<Receipt> receipt(Paths path) {
        return transport.found(signed(path, Call.JSON), Answers::receipt).await();
    }

    /** The receipt of the layout; empty without shards. A release without shards forbids the question to most callers. */
    Pending<Optional<Receipt>> layoutReceipt() {
        return transport.found(signed(ofKey(LAYOUT), Call.JSON), Answers::receipt, Set.of("NotFound", "Forbidden"));
    }

    static ShardLayout layout(Receipt receipt) {
        try {
            return ShardLayout.of(receipt);
        } catch (MalformedException e) {
            throw new UnprovedException(e.getMessage(), receipt.toJson(), e);
        }
    }

    Bundle bundle(String transaction) {
        return transport.call(
                signed(Paths.of("/api/v1/tx/" + Paths.encoded(transaction) + "/receipt"), Call.JSON), Answers::bundle);
    }

    GrowthProof consistency(@Nullable LedgerId ledger, long from, long to) {
        Paths path = Paths.of("/api/v1/ledger/consistency")
                .with("from", from)
                .with("to", to)
                .with("ledger", ledger);
        return transport.call(Call.get(path.toString(), Call.JSON, timeout), Answers::growth);
    }

    /** The verifier keys of all ledgers. */
    List<String> keys() {
        return layoutReceipt()
                .await()
                .map(receipt -> layout(receipt).ledgers().stream()
                        .flatMap(ledger -> keys(ledger).stream())
                        .toList())
                .orElseGet(() -> keys(null));
    }

    private List<String> keys(@Nullable LedgerId ledger) {
        Paths path = Paths.of("/api/v1/ledger/keys").with("ledger", ledger);
        return transport.call(Call.get(path.toString(), Call.TEXT, timeout), Answers::lines);
    }

    TrustedLedger.Source source(@Nullable LedgerId ledger) {
        return new TrustedLedger.Source() {
            @Override
            public Checkpoint checkpoint(long atLeast) {
                Paths path = Paths.of("/api/v1/ledger/checkpoint")
                        .with("at_least", atLeast == 0 ? null : atLeast)
                        .with("ledger", ledger);
                return transport.call(signed(path, Call.TEXT), Answers::checkpoint);
            }

            @Override
            public GrowthProof growth(long from, long to) {
                return consistency(ledger, from, to);
            }
        };
    }
}
