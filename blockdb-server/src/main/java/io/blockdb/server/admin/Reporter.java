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

/** What a member reports of its replica of a shard. The member that asks has checked the rights. */
interface Reporter {
    Condition condition() throws IOException;

    ShardReport verify(Scope scope) throws IOException;

    /** The next erasures, ordered by the sequence of the erased entry. Members of 0.3.0 know only this form. */
    Erasures erasures(boolean pendingOnly, long afterSequence) throws IOException;

    /** As {@code BlockDb.erasurePage}. */
    ErasurePage erasurePage(boolean pendingOnly, long pendingFrom, long from, int countMax) throws IOException;

    Indexes indexes() throws IOException;

    DutyList duties() throws IOException;

    /** The background work for a replica. */
    record DutyList(List<NodeDuties.Located> all) {}

    /** The statistics of a replica, and whether it was found intact. */
    record Condition(ReplicaStats figures, IntegrityTracker.IntegrityStatus integrity) {}

    /** Some erasures, and whether more follow. */
    record Erasures(List<Erasure> page, boolean more) {}

    /** The indexes of a ledger, and the number of its entries. */
    record Indexes(List<IndexInfo> declared, long entries) {}

    /** A {@link RootClaim} as text. */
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

    /** A {@link VerifyScope} that begins at block 0. */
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
