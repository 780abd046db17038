package io.blockdb.cli.remote;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.database.NotAllowedException;
import io.blockdb.cli.remote.Refusal.AbsentException;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Asks a server for proofs that concern its shards. It checks only their form and their subject. */
public final class RemoteProofs {
    private RemoteProofs() {}

    /**
     * One ledger of a server, for its keys, heights and proofs.
     *
     * @param cosigned whether all members that hold the ledger should sign receipts and checkpoints
     */
    public static RemoteDatabase ledger(RemoteDatabase server, LedgerId ledger, boolean cosigned) {
        return server.amending(
                call -> call.with("ledger", ledger).with("cosigned", cosigned && isSigned(call) ? "true" : null));
    }

    private static boolean isSigned(Call call) {
        return Stream.of("/api/v1/receipt/", "/api/v1/ledger/receipt", "/api/v1/ledger/checkpoint")
                .anyMatch(call.path()::startsWith);
    }

    /** The receipt of the layout; null without shards. A release without shards forbids the question to most callers. */
    public static @Nullable Receipt layout(RemoteDatabase server) throws IOException {
        Call call = Call.get("/api/v1/receipt").segment(ShardLayout.KEY).with("table", ShardLayout.TABLE);
        try {
            return Receipt.parse(server.ask(call.patient()).body());
        } catch (AbsentException | NotAllowedException e) {
            return null;
        } catch (MalformedException e) {
            throw server.misread("receipt", e);
        }
    }

    /** The bundle of a transaction; null if no ledger has its commit. */
    public static @Nullable Bundle bundle(RemoteDatabase server, String transaction, boolean cosigned)
            throws IOException {
        Call call = Call.get("/api/v1/tx")
                .segment(transaction)
                .segment("receipt")
                .with("cosigned", cosigned ? "true" : null);
        try {
            Bundle bundle = Bundle.parse(server.ask(call.patient()).body());
            String found = new String(bundle.parts().get(0).outcome().key(), StandardCharsets.UTF_8);
            if (!found.equals(transaction)) {
                throw new MalformedException("expected transaction '" + transaction + "', found '" + found + "'");
            }
            return bundle;
        } catch (AbsentException e) {
            return null;
        } catch (MalformedException e) {
            throw server.misread("bundle", e);
        }
    }
}
