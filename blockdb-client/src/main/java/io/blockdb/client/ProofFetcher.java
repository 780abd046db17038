package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fetches proofs and keys. It proves nothing; {@link TrustedDatabase} does. A null ledger is the only one, or shard 0.
 *
 * @param cosigns whether to ask for the signatures of all members that hold a ledger
 */
record ProofFetcher(OperationRunner sender, boolean cosigns) {
    ProofFetcher cosigned() {
        return new ProofFetcher(sender, true);
    }

    ProofCalls of(@Nullable LedgerId ledger) {
        return new ProofCalls(ledger, cosigns);
    }

    static ShardLayout layout(Receipt receipt) {
        try {
            return ShardLayout.of(receipt);
        } catch (MalformedException e) {
            throw new UnprovedException(e.getMessage(), receipt.toJson(), e);
        }
    }

    /** Asks each ledger for a list, and joins the lists. */
    <T> List<T> ofEachLedger(Function<@Nullable LedgerId, ApiCall<List<T>>> question) {
        return sender.call(of(null).layout())
                .map(receipt -> layout(receipt).ledgers().stream()
                        .flatMap(ledger -> sender.call(question.apply(ledger)).stream())
                        .toList())
                .orElseGet(() -> sender.call(question.apply(null)));
    }

    TrustedLedger.Source source(@Nullable LedgerId ledger) {
        return new TrustedLedger.Source() {
            @Override
            public Checkpoint checkpoint(long atLeast) {
                return sender.call(of(ledger).checkpoint(atLeast));
            }

            @Override
            public GrowthProof growth(long from, long to) {
                return sender.call(of(ledger).consistency(from, to));
            }
        };
    }
}
