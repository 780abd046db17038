package io.blockdb.server.admin;

import io.blockdb.base.TableName;
import io.blockdb.db.Erasure;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.RootClaim;
import io.blockdb.db.ShardReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.results.ErasurePage;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.VerifierKey;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.ReplicaStats;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The remote interface through which a member reports on its replica of a shard. It checks no permissions, because the
 * calling member has already done so.
 */
interface Reporter {
    Condition condition() throws IOException;

    ShardReport verify(Scope scope) throws IOException;

    /**
     * Returns a page of the erasures whose erased entry has a sequence number above {@code afterSequence}, in that
     * order. Members of release 0.3.0 support only this call, and not {@link #erasurePage}.
     */
    Erasures erasures(boolean pendingOnly, long afterSequence) throws IOException;

    /**
     * Returns a page of erasures, ordered by the sequence number of the erased entry.
     *
     * @param pendingFrom erasures whose own sequence number is at least this count as pending, even if their value is
     *     already overwritten
     * @param from the lowest sequence number of an erased entry to list
     */
    ErasurePage erasurePage(boolean pendingOnly, long pendingFrom, long from, int countMax) throws IOException;

    Indexes indexes() throws IOException;

    DutyList duties() throws IOException;

    /** The status of a replica's background tasks (duties). */
    record DutyList(List<NodeDuties.Located> all) {}

    /** The statistics of a replica, and whether it was found intact. */
    record Condition(ReplicaStats figures, IntegrityTracker.IntegrityStatus integrity) {}

    /** A page of erasures, and whether more pages follow. */
    record Erasures(List<Erasure> page, boolean more) {}

    /** The secondary indexes of a ledger, and the number of entries in that ledger. */
    record Indexes(List<IndexInfo> declared, long entries) {}

    /** A {@link RootClaim} with its checkpoint and keys as strings, so that it can be sent to another member. */
    record Claim(String source, String note, List<String> keys) {
        static Claim of(RootClaim claim) {
            return new Claim(
                    claim.source(),
                    claim.checkpoint().note(),
                    claim.keys().stream().map(VerifierKey::toString).toList());
        }

        RootClaim parsed() {
            try {
                List<VerifierKey> signers = new ArrayList<>();
                for (String key : keys) {
                    signers.add(VerifierKey.parse(key));
                }
                return new RootClaim(source, SavedText.checkpoint(note), signers);
            } catch (MalformedException e) {
                throw new IllegalArgumentException("checkpoint or verifier_keys: " + e.getMessage(), e);
            }
        }
    }

    /** A {@link VerifyScope} in a form that can be sent to another member. It always begins at block 0. */
    record Scope(boolean quick, @Nullable TableName table, byte @Nullable [] key, List<Claim> claims) {
        static Scope of(VerifyScope scope) {
            return new Scope(
                    scope.quick(),
                    scope.table(),
                    scope.key(),
                    scope.claims().stream().map(Claim::of).toList());
        }

        VerifyScope parsed() {
            VerifyScope scope = new VerifyScope(0, quick)
                    .withClaims(claims.stream().map(Claim::parsed).toList());
            if (table == null) {
                return scope;
            }
            return key == null ? scope.withTable(table) : scope.withKey(table, key);
        }
    }
}
