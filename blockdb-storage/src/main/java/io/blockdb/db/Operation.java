package io.blockdb.db;

import io.blockdb.access.ApiToken;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.PasswordHash;
import io.blockdb.access.Principal;
import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.evidence.Totals;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One operation of a batch. Clients use puts and deletes, and all other operations write to system tables.
 *
 * @hidden
 */
@Internal
public sealed interface Operation {
    /**
     * Writes a value under a key.
     *
     * @param expiresAt the entry's expiry time, in microseconds since the Unix epoch; 0 if it never expires. Only
     *     versioned tables support expiry
     */
    record Put(TableName table, byte[] key, byte[] value, long expiresAt) implements Operation {}

    /** Deletes a key of a versioned table. */
    record Delete(TableName table, byte[] key) implements Operation {}

    /** Creates a table. */
    record CreateTable(TableName table, TablePolicy policy, boolean erasable) implements Operation {}

    /** Sets whether a table's future values are salted, and therefore erasable. */
    record AlterTable(TableName table, boolean erasable) implements Operation {}

    /** Changes a table's {@link RetentionRule}. Each period is in seconds, 0 for none, or {@link #UNCHANGED}. */
    record SetRetention(TableName table, long keep, long eraseAfter) implements Operation {
        /** The value of a period that this operation leaves as it is. */
        public static final long UNCHANGED = -1;

        /**
         * Validates the periods.
         *
         * @throws IllegalArgumentException if a period is out of range, or {@code eraseAfter} is shorter than
         *     {@code keep}
         */
        public SetRetention {
            RetentionRule unused = changed(RetentionRule.NONE, keep, eraseAfter);
        }

        /** Creates an operation that sets the given periods. A null period stays unchanged. */
        public static SetRetention of(TableName table, @Nullable Duration keep, @Nullable Duration eraseAfter) {
            return new SetRetention(
                    table,
                    keep == null ? UNCHANGED : RetentionRule.seconds(keep),
                    eraseAfter == null ? UNCHANGED : RetentionRule.seconds(eraseAfter));
        }

        /**
         * Returns the retention rule that results from applying this change to {@code rule}.
         *
         * @throws IllegalArgumentException if the resulting erase-after period would be shorter than the minimum
         *     retention period
         */
        public RetentionRule appliedTo(RetentionRule rule) {
            return changed(rule, keep, eraseAfter);
        }

        private static RetentionRule changed(RetentionRule rule, long keep, long eraseAfter) {
            return new RetentionRule(
                    keep == UNCHANGED ? rule.keep() : Duration.ofSeconds(keep),
                    eraseAfter == UNCHANGED ? rule.eraseAfter() : Duration.ofSeconds(eraseAfter));
        }
    }

    /** Places a legal {@link Hold}. */
    record PlaceHold(String name, TableName table, byte[] prefix, String reason) implements Operation {
        private static final int PREFIX_LENGTH_MAX = 1024;

        /**
         * Validates the hold.
         *
         * @throws IllegalArgumentException if the name or the reason is invalid, the reason is blank, or the prefix
         *     exceeds 1,024 bytes
         */
        public PlaceHold {
            Hold.checkName(name);
            SystemTables.checkText("reason", reason);
            if (reason.isBlank()) {
                throw new IllegalArgumentException("a hold needs a reason");
            }
            if (prefix.length > PREFIX_LENGTH_MAX) {
                throw new IllegalArgumentException(
                        "the prefix must have at most " + PREFIX_LENGTH_MAX + " bytes, has " + prefix.length);
            }
        }
    }

    /** Releases a legal {@link Hold}. The reason may be empty. */
    record ReleaseHold(String name, String reason) implements Operation {
        /**
         * Validates the release.
         *
         * @throws IllegalArgumentException if the name or the reason is invalid
         */
        public ReleaseHold {
            Hold.checkName(name);
            SystemTables.checkText("reason", reason);
        }
    }

    /**
     * Records the progress of age-based erasure in a table, in the same batch as the erasures.
     *
     * @param rule the sequence of the entry in {@code _retention} that requires the erasures. The batch is rejected if
     *     the table has a newer one
     * @param next the first sequence that has not been examined
     * @param held the first sequence that was skipped because of a legal hold, or -1 if there is none
     * @param seen the number of ledger entries at the time when the holds were read
     */
    record Sweep(TableName table, long rule, long next, long held, long seen) implements Operation {}

    /**
     * Adds a signing key to the ledger.
     *
     * @param node name of the node that owns the key, at most 4,096 bytes of UTF-8
     */
    record AddKey(VerifierKey key, String node) implements Operation {
        /**
         * Validates the node's name.
         *
         * @throws IllegalArgumentException if the name is too long or not valid Unicode
         */
        public AddKey {
            SystemTables.checkText("node", node);
        }
    }

    /**
     * Retires a signing key.
     *
     * @param node name of the node that owns the key, as given when the key was added
     */
    record RetireKey(VerifierKey key, String node) implements Operation {
        /**
         * Validates the node's name.
         *
         * @throws IllegalArgumentException if the name is too long or not valid Unicode
         */
        public RetireKey {
            SystemTables.checkText("node", node);
        }
    }

    /**
     * Records the erasure of the value of the entry with this sequence. The value must be salted.
     *
     * @param reason why the value is erased, at most 4,096 bytes of UTF-8
     */
    record Erase(long sequence, String reason) implements Operation {
        /**
         * Validates the reason.
         *
         * @throws IllegalArgumentException if the reason is too long or not valid Unicode
         */
        public Erase {
            SystemTables.checkText("reason", reason);
        }
    }

    /**
     * Raises the ledger's feature version (level), which selects the rules for validating later writes.
     *
     * @param writer the name and version of the program that raises it, at most 4,096 bytes of UTF-8
     */
    record RaiseLevel(int level, String writer) implements Operation {
        /**
         * Validates the writer's name.
         *
         * @throws IllegalArgumentException if the name is too long or not valid Unicode
         */
        public RaiseLevel {
            SystemTables.checkText("writer", writer);
        }
    }

    /**
     * Records that a transaction committed or aborted. The outcome is final.
     *
     * @param transaction the transaction's id: 1 to 128 printable ASCII characters without spaces
     * @param reason why the transaction was aborted, at most 4,096 bytes of UTF-8; empty if it committed
     */
    record EndTransaction(String transaction, boolean committed, String reason) implements Operation {
        private static final Pattern ID = Pattern.compile("[!-~]{1,128}");

        /**
         * Validates the id and the reason.
         *
         * @throws IllegalArgumentException if either is invalid
         */
        public EndTransaction {
            checkId(transaction);
            SystemTables.checkText("reason", reason);
        }

        private static void checkId(String transaction) {
            if (!ID.matcher(transaction).matches()) {
                throw new IllegalArgumentException(
                        "the id of a transaction must have 1 to 128 printable ASCII characters without spaces");
            }
        }
    }

    /**
     * Writes a recording gap (break) to {@code _breaks}, unless its key already exists there. It must be the only
     * operation of its batch.
     */
    record RecordBreak(byte[] key, byte[] value) implements Operation {}

    /** Enables or disables state proofs for a table. */
    record SetProved(TableName table, boolean proved) implements Operation {}

    /**
     * Sets the constraint (rule) that a table's future values must satisfy.
     *
     * @param condition a condition in query syntax, at most 4,096 bytes of UTF-8; empty to remove the constraint. Only
     *     the proposing member parses it
     */
    record SetRule(TableName table, String condition) implements Operation {
        /**
         * Strips white space from both ends of the condition, and validates its length and encoding.
         *
         * @throws IllegalArgumentException if the condition is too long or not valid Unicode
         */
        public SetRule {
            condition = condition.strip();
            SystemTables.checkText("the rule", condition);
        }
    }

    /** Sets whether tables accept writes without having been created. */
    record SetImplicitTables(boolean allowed) implements Operation {}

    /** Records the Merkle root of a proved table's state, against which state proofs are checked. */
    record AddRoot(TableName table, StateRoot root) implements Operation {}

    /**
     * Records a table's cumulative entry and key counts at a block, unless they are already recorded for that block. It
     * must be the only operation of its batch.
     */
    record AddTotals(TableName table, Totals totals) implements Operation {}

    /** Makes this ledger one of the shards of a cluster. This cannot be undone. */
    record DeclareShards(ShardLayout layout) implements Operation {}

    /** A phase of two-phase commit in one ledger. It must be the last operation of its batch. */
    sealed interface Step extends Operation {
        /** Returns the transaction's id, which has the format described in {@link EndTransaction}. */
        String transaction();
    }

    /**
     * Prepares a participant's part of a transaction. The batch's other operations are validated and stored, but do not
     * take effect yet.
     *
     * @param home the ledger that will store the transaction's commit record
     * @param age when the transaction's first attempt began, in microseconds since the Unix epoch
     */
    record Prepare(String transaction, LedgerId home, long age) implements Step {
        /**
         * Validates the transaction id.
         *
         * @throws IllegalArgumentException if the id is invalid
         */
        public Prepare {
            EndTransaction.checkId(transaction);
        }
    }

    /**
     * Writes a transaction's commit record to its home ledger, atomically with the batch's other operations. All parts
     * in the other shards must already be prepared.
     */
    record Decide(String transaction, List<CommitRecord.Part> parts) implements Step {
        /**
         * Validates the transaction id, and copies the list.
         *
         * @throws IllegalArgumentException if the id is invalid, or there are too many parts
         */
        public Decide {
            EndTransaction.checkId(transaction);
            parts = List.copyOf(parts);
            if (parts.size() >= ShardLayout.SHARDS_MAX) {
                throw new IllegalArgumentException("a transaction cannot have " + parts.size() + " parts");
            }
        }
    }

    /**
     * Resolves a prepared part, by applying or discarding its writes. It must be the only operation of its batch.
     *
     * @param decision the sequence of the commit record in the home ledger, or {@link #ABORTED} if the transaction will
     *     never commit
     */
    record EndPart(String transaction, long decision) implements Step {
        /** The value of {@code decision} for an aborted transaction, whose part writes nothing. */
        public static final long ABORTED = -1;

        /**
         * Validates the transaction id and the decision.
         *
         * @throws IllegalArgumentException if either is invalid
         */
        public EndPart {
            EndTransaction.checkId(transaction);
            if (decision < ABORTED || decision > EntryLeaf.NUMBER_MAX) {
                throw new IllegalArgumentException(decision + " is no sequence of a decision");
            }
        }
    }

    /**
     * Creates a secondary index on a table.
     *
     * @param name 1 to 64 ASCII letters, digits, hyphens and underscores
     * @param fields the indexed fields, such as {@code customer.id, date:desc}; at most 4,096 bytes of UTF-8
     * @param unique whether a write is rejected if another key has the same values in these fields
     */
    record CreateIndex(TableName table, String name, String fields, boolean unique) implements Operation {
        /**
         * Validates the definition, and converts the fields to canonical form.
         *
         * @throws IllegalArgumentException if the name or the fields are invalid
         */
        public CreateIndex {
            IndexInfo.checkName(name);
            SystemTables.checkText("fields", fields);
            fields = IndexInfo.fields(fields);
        }
    }

    /** Drops a secondary index of a table. */
    record DeleteIndex(TableName table, String name) implements Operation {
        /**
         * Validates the name of the index.
         *
         * @throws IllegalArgumentException if the name is invalid
         */
        public DeleteIndex {
            IndexInfo.checkName(name);
        }
    }

    /** Adds a principal. Its id must be new, and no active principal may have the same name. */
    record AddPrincipal(Principal principal) implements Operation {
        /**
         * Checks that the principal is active.
         *
         * @throws IllegalArgumentException if the principal is marked as removed
         */
        public AddPrincipal {
            if (!principal.active()) {
                throw new IllegalArgumentException("a principal that is added is not removed");
            }
        }
    }

    /**
     * Changes the grants of a principal. The change applies to the grants at commit time, so two concurrent changes
     * both take effect.
     *
     * @param granted grants to add; they are applied first
     * @param revoked grants to remove; those that the principal does not have are ignored
     */
    record ChangeGrants(String principal, List<Grant> granted, List<Grant> revoked) implements Operation {
        public ChangeGrants {
            granted = List.copyOf(granted);
            revoked = List.copyOf(revoked);
        }
    }

    /** Removes a principal permanently. Its credentials must be erased in the same batch or an earlier one. */
    record RemovePrincipal(String principal) implements Operation {}

    /** Adds an API token of a principal. {@link SetToken} sets its secret. */
    record AddToken(ApiToken token) implements Operation {
        /**
         * Checks that the token is active.
         *
         * @throws IllegalArgumentException if the token is marked as revoked
         */
        public AddToken {
            if (!token.active()) {
                throw new IllegalArgumentException("a token that is added is not revoked");
            }
        }
    }

    /** Revokes an API token permanently. Its credential must be erased in the same batch or an earlier one. */
    record RevokeToken(String principal, String token) implements Operation {}

    /**
     * Stores a principal's password hash. The entry must be salted, so that it can be erased. A previous password must
     * be erased in the same batch or an earlier one.
     */
    record SetPassword(String principal, PasswordHash hash) implements Operation {}

    /** Stores the SHA-256 of an API token's secret. The entry must be salted, so that it can be erased. */
    record SetToken(String principal, String token, byte[] digest) implements Operation {}

    /** Links a principal to a single sign-on account. The entry must be salted, so that it can be erased. */
    record SetIdentity(String principal, Identity identity) implements Operation {}

    /**
     * Adds a single sign-on principal, provided that no principal was added or changed since the proposer searched for
     * the new principal's identity. Validation cannot repeat that search, because identities are erasable values, which
     * it must not read. This check is therefore the only thing that stops two members from adding the same person.
     *
     * @param entries the number of ledger entries at the time of that search
     */
    record AddIfUnchanged(AddPrincipal add, long entries) implements Operation {}

    /** Marks a principal as representing a single sign-on group. The same batch must add that principal. */
    record SetGroup(String principal, Group group) implements Operation {}
}
