package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _format}, whose only key stores the ledger's feature version ({@code level} in JSON and in
 * the code). The version selects the rules for validating writes, and never decreases. A release cannot open a ledger
 * whose version it does not support.
 */
public final class FeatureVersionTable extends SystemTable {
    /** The highest feature version that this release supports. */
    public static final int LEVEL = 12;

    /**
     * The feature version of a new ledger. A ledger's version is raised only when a feature first needs it, so that
     * older releases can open as many ledgers as possible.
     */
    public static final int FIRST = 1;

    /** The name and version of this program, which is stored with each feature version that it writes. */
    public static final String WRITER = "blockdb 0.7.0";

    public static final byte[] KEY = "level".getBytes(StandardCharsets.US_ASCII);

    @Override
    TableName name() {
        return SystemTables.FORMAT;
    }

    /**
     * Returns the lowest feature version that supports all the given operations, which define indexes, retention,
     * constraints and the like.
     */
    public static int neededBy(List<Operation> definitions) {
        int level = FIRST;
        for (Operation definition : definitions) {
            if (definition instanceof Operation.CreateIndex index) {
                level = Math.max(level, IndexesTable.levelOf(index.fields(), index.unique()));
            } else if (definition instanceof Operation.SetRetention || definition instanceof Operation.PlaceHold) {
                level = Math.max(level, RetentionTable.LEVEL);
            } else if (definition instanceof Operation.DeclareShards) {
                level = Math.max(level, ShardsTable.LEVEL);
            } else if (definition instanceof Operation.SetProved) {
                level = Math.max(level, StateTable.LEVEL);
            } else if (definition instanceof Operation.SetRule set) {
                level = Math.max(level, RulesTable.levelOf(set.condition()));
            } else if (definition instanceof Operation.SetImplicitTables) {
                level = Math.max(level, RulesTable.LEVEL);
            } else if (definition instanceof Operation.SetIdentity) {
                level = Math.max(level, CredentialsTable.IDENTITY_LEVEL);
            } else if (definition instanceof Operation.SetGroup) {
                level = Math.max(level, GroupEntries.LEVEL);
            }
        }
        return level;
    }

    /** Parses a value of {@code _format}, and returns its feature version. */
    public static int parse(byte[] value) throws CorruptionException {
        try {
            return Integer.parseInt(String.valueOf(SystemTables.parse(value).get("level")));
        } catch (NumberFormatException e) {
            throw new CorruptionException(SystemTables.FORMAT.toString(), 0, 0, "the entry states no level", e);
        }
    }

    /**
     * Returns the given feature version after checking that this release supports it.
     *
     * @throws UnsupportedFormatException if the version is higher than {@link #LEVEL}
     */
    public static int requireKnown(int level) throws UnsupportedFormatException {
        if (level > LEVEL) {
            throw UnsupportedFormatException.version("_format: level of the rules", level, 1, LEVEL);
        }
        return level;
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        return operation instanceof Operation.RaiseLevel ? KEY : null;
    }

    @Override
    byte[] valueOf(SystemOperation op) {
        Operation.RaiseLevel raise = (Operation.RaiseLevel) op.operation();
        return value(raise.level(), raise.writer());
    }

    public static byte[] value(int level, String writer) {
        return SystemTables.json(out -> {
            out.writeNumberField("level", level);
            out.writeStringField("writer", writer);
        });
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        int requested = ((Operation.RaiseLevel) op.operation()).level();
        int level = op.rules().batchLevel();
        if (requested == level) {
            return op.exists();
        }
        if (requested < level || requested > LEVEL) {
            throw op.refuse(
                    Reason.LEVEL_CONFLICT,
                    "the level of the rules is " + level + " and cannot become " + requested
                            + ": it can only be raised, and this version knows levels up to " + LEVEL);
        }
        op.rules().raise(requested);
        return op.adds(valueOf(op));
    }

    @Override
    @Nullable
    public String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        if (value == null) {
            return null;
        }
        int before = history.level;
        history.level = requireKnown(parse(value));
        return history.level <= before && history.isWhole
                ? "the level of the rules is only raised: expected more than " + before + ", found " + history.level
                : null;
    }
}
