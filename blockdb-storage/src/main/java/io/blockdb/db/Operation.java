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
 * One operation of a batch. Clients use puts and deletes; the other operations write to system tables.
 *
 * @hidden
 */
@Internal
public sealed interface Operation {
    /**
     * Puts a key.
     *
     * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if never. Only for versioned
     *     tables
     */
    record Put(TableName table, byte[] key, byte[] value, long expiresAt) implements Operation {}

    /** Deletes a key of a versioned table. */
    record Delete(TableName table, byte[] key) implements Operation {}

    /** Creates a table. */
    record CreateTable(TableName table, TablePolicy policy, boolean erasable) implements Operation {}

    /** Sets whether values written to a table from now on can be erased. */
    record AlterTable(TableName table, boolean erasable) implements Operation {}

    /**
     * Changes the {@link RetentionRule} of a table. A period is in seconds, 0 for none, or {@link #UNCHANGED}.
     */
    record SetRetention(TableName table, long keep, long eraseAfter) implements Operation {
        /** In place of a period: it stays as it is. */
        public static final long UNCHANGED = -1;

        /** @throws IllegalArgumentException if a period is not valid, or the two contradict each other */
        public SetRetention {
            RetentionRule unused = changed(RetentionRule.NONE, keep, eraseAfter);
        }

        /** The change of the periods that are not null. */
        public static SetRetention of(TableName table, @Nullable Duration keep, @Nullable Duration eraseAfter) {
            return new SetRetention(
                    table,
                    keep == null ? UNCHANGED : RetentionRule.seconds(keep),
                    eraseAfter == null ? UNCHANGED : RetentionRule.seconds(eraseAfter));
        }

        /** @throws IllegalArgumentException if the periods would contradict each other */
        public RetentionRule appliedTo(RetentionRule rule) {
            return changed(rule, keep, eraseAfter);
        }

        private static RetentionRule changed(RetentionRule rule, long keep, long eraseAfter) {
            return new RetentionRule(
                    keep == UNCHANGED ? rule.keep() : Duration.ofSeconds(keep),
                    eraseAfter == UNCHANGED ? rule.eraseAfter() : Duration.ofSeconds(eraseAfter));
        }
    }

    /** Places a {@link Hold}. */
    record PlaceHold(String name, TableName table, byte[] prefix, String reason) implements Operation {
        private static final int PREFIX_LENGTH_MAX = 1024;

        /** @throws IllegalArgumentException if the name, the prefix or the reason is not valid */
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

    /** Releases a {@link Hold}. The reason may be empty. */
    record ReleaseHold(String name, String reason) implements Operation {
        /** @throws IllegalArgumentException if the name or the reason is not valid */
        public ReleaseHold {
            Hold.checkName(name);
            SystemTables.checkText("reason", reason);
        }
    }

    /**
     * Records how far the old values of a table are erased, in one batch with the erasures.
     *
     * @param rule sequence of the entry in {@code _retention} that asks for them. The batch is refused if there is a
     *     newer one
     * @param next the first sequence that was not looked at
     * @param held the first sequence that was left out because of a hold, or -1
     * @param seen how many entries the ledger had when the holds were read
     */
    record Sweep(TableName table, long rule, long next, long held, long seen) implements Operation {}

    /**
     * Adds a signing key to the ledger.
     *
     * @param node name of the node that owns the key, at most 4,096 bytes of UTF-8
     */
    record AddKey(VerifierKey key, String node) implements Operation {
        /** @throws IllegalArgumentException if the node's name is too long or not valid Unicode */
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
        /** @throws IllegalArgumentException if the node's name is too long or not valid Unicode */
        public RetireKey {
            SystemTables.checkText("node", node);
        }
    }

    /**
     * Records that the salted value of an entry is erased.
     *
     * @param reason why the value is erased, at most 4,096 bytes of UTF-8
     */
    record Erase(long sequence, String reason) implements Operation {
        /** @throws IllegalArgumentException if the reason is too long or not valid Unicode */
        public Erase {
            SystemTables.checkText("reason", reason);
        }
    }

    /**
     * Raises the level of the rules that decide later proposals.
     *
     * @param writer name and version of the program that raises the level, at most 4,096 bytes of UTF-8
     */
    record RaiseLevel(int level, String writer) implements Operation {
        /** @throws IllegalArgumentException if the writer's name is too long or not valid Unicode */
        public RaiseLevel {
            SystemTables.checkText("writer", writer);
        }
    }

    /**
     * Records how a transaction has ended. That is final.
     *
     * @param transaction its id: 1 to 128 printable ASCII characters without spaces
     * @param reason why it was aborted, at most 4,096 bytes of UTF-8; empty if it was committed
     */
    record EndTransaction(String transaction, boolean committed, String reason) implements Operation {
        private static final Pattern ID = Pattern.compile("[!-~]{1,128}");

        /** @throws IllegalArgumentException if the id or the reason is not valid */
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

    /** Writes an entry of {@code _breaks}, unless its key has one. It is the only operation of its batch. */
    record RecordBreak(byte[] key, byte[] value) implements Operation {}

    /** Switches the proofs of state of a table on or off. */
    record SetProved(TableName table, boolean proved) implements Operation {}

    /**
     * Sets what a table requires of the values that are written from now on.
     *
     * @param condition as in a search, at most 4,096 bytes of UTF-8; empty for nothing. Only the proposer parses it
     */
    record SetRule(TableName table, String condition) implements Operation {
        /** @throws IllegalArgumentException if the condition is too long or not valid Unicode */
        public SetRule {
            condition = condition.strip();
            SystemTables.checkText("the rule", condition);
        }
    }

    /** Sets whether a table that was not created takes writes. */
    record SetImplicitTables(boolean allowed) implements Operation {}

    /** Records the root of a proved table. */
    record AddRoot(TableName table, StateRoot root) implements Operation {}

    /** Records the totals of a table, unless it has some for that block. It is the only operation of its batch. */
    record AddTotals(TableName table, Totals totals) implements Operation {}

    /** Makes this ledger one of the shards of a cluster. That is final. */
    record DeclareShards(ShardLayout layout) implements Operation {}

    /** A step of two-phase commit. It is the last operation of its batch. */
    sealed interface Step extends Operation {
        /** The id of the transaction, as in {@link EndTransaction}. */
        String transaction();
    }

    /**
     * Opens a part: the other operations of the batch are decided and stored, but take no effect yet.
     *
     * @param home the ledger that will decide the transaction
     * @param age when the transaction first began, in microseconds since the Unix epoch
     */
    record Prepare(String transaction, LedgerId home, long age) implements Step {
        /** @throws IllegalArgumentException if the id is not valid */
        public Prepare {
            EndTransaction.checkId(transaction);
        }
    }

    /** Commits a transaction in its home ledger, with the other operations of the batch. All parts must be open. */
    record Decide(String transaction, List<CommitRecord.Part> parts) implements Step {
        /** @throws IllegalArgumentException if the id is not valid, or if there are too many parts */
        public Decide {
            EndTransaction.checkId(transaction);
            parts = List.copyOf(parts);
            if (parts.size() >= ShardLayout.SHARDS_MAX) {
                throw new IllegalArgumentException("a transaction cannot have " + parts.size() + " parts");
            }
        }
    }

    /**
     * Ends a part. It is the only operation of its batch.
     *
     * @param decision sequence of the decision to commit, in the home ledger; {@link #ABORTED} if there never will be
     *     one
     */
    record EndPart(String transaction, long decision) implements Step {
        /** In place of a decision: the part writes nothing. */
        public static final long ABORTED = -1;

        /** @throws IllegalArgumentException if the id or the decision is not valid */
        public EndPart {
            EndTransaction.checkId(transaction);
            if (decision < ABORTED || decision > EntryLeaf.NUMBER_MAX) {
                throw new IllegalArgumentException(decision + " is no sequence of a decision");
            }
        }
    }

    /**
     * Declares an index of a table.
     *
     * @param name 1 to 64 letters, digits, - and _, in ASCII
     * @param fields such as {@code customer.id, date:desc}, at most 4,096 bytes of UTF-8
     * @param unique whether a write is refused if another key has the same values in these fields
     */
    record CreateIndex(TableName table, String name, String fields, boolean unique) implements Operation {
        /** @throws IllegalArgumentException if the name or the fields are not valid */
        public CreateIndex {
            IndexInfo.checkName(name);
            SystemTables.checkText("fields", fields);
            fields = IndexInfo.fields(fields);
        }
    }

    /** Deletes an index of a table. */
    record DeleteIndex(TableName table, String name) implements Operation {
        /** @throws IllegalArgumentException if the name is not valid */
        public DeleteIndex {
            IndexInfo.checkName(name);
        }
    }

    /** Adds a principal. Its id must be new, and no active principal may have the same name. */
    record AddPrincipal(Principal principal) implements Operation {
        /** @throws IllegalArgumentException if the principal is a removed one */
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
        /** Copies the lists. */
        public ChangeGrants {
            granted = List.copyOf(granted);
            revoked = List.copyOf(revoked);
        }
    }

    /** Removes a principal for good. Its credentials must be erased in the same batch or an earlier one. */
    record RemovePrincipal(String principal) implements Operation {}

    /** Adds an API token of a principal. {@link SetToken} sets its secret. */
    record AddToken(ApiToken token) implements Operation {
        /** @throws IllegalArgumentException if the token is a revoked one */
        public AddToken {
            if (!token.active()) {
                throw new IllegalArgumentException("a token that is added is not revoked");
            }
        }
    }

    /** Revokes an API token for good. Its credential must be erased in the same batch or an earlier one. */
    record RevokeToken(String principal, String token) implements Operation {}

    /**
     * Sets the password of a principal. The entry needs a salt. A previous password must be erased in the same batch or
     * an earlier one.
     */
    record SetPassword(String principal, PasswordHash hash) implements Operation {}

    /** Sets the SHA-256 of an API token's secret. The entry needs a salt. */
    record SetToken(String principal, String token, byte[] digest) implements Operation {}

    /** Links a principal to an account of single sign-on. The entry needs a salt. */
    record SetIdentity(String principal, Identity identity) implements Operation {}

    /**
     * As {@link AddPrincipal}, unless a principal was added or changed since the proposer has looked for an identity.
     * No rule may read an erasable value, so only this keeps two members from adding the same person.
     *
     * @param entries how many entries the ledger had then
     */
    record AddIfUnchanged(AddPrincipal add, long entries) implements Operation {}

    /** Makes a principal a group. The same batch must add that principal. */
    record SetGroup(String principal, Group group) implements Operation {}
}
