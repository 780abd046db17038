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

/** {@code _format}: one key with the level of the rules that decide proposals. The level is only raised. */
public final class FeatureVersionTable extends SystemTable {
    /** The highest level that this version implements. */
    public static final int LEVEL = 11;

    /**
     * The level of new ledgers. It is raised when a later one is first needed, so that older releases can read more
     * ledgers.
     */
    public static final int FIRST = 1;

    /** Name and version of this program. */
    public static final String WRITER = "blockdb 0.6.0";

    public static final byte[] KEY = "level".getBytes(StandardCharsets.US_ASCII);

    @Override
    TableName name() {
        return SystemTables.FORMAT;
    }

    /** The level that must be reached before some definitions of tables, indexes, rules or holds are decided. */
    public static int neededBy(List<Operation> definitions) {
        int level = FIRST;
        for (Operation definition : definitions) {
            if (definition instanceof Operation.CreateIndex index) {
                level = Math.max(level, IndexesTable.levelOf(index.unique()));
            } else if (definition instanceof Operation.SetRetention || definition instanceof Operation.PlaceHold) {
                level = Math.max(level, RetentionTable.LEVEL);
            } else if (definition instanceof Operation.DeclareShards) {
                level = Math.max(level, ShardsTable.LEVEL);
            } else if (definition instanceof Operation.SetProved) {
                level = Math.max(level, StateTable.LEVEL);
            } else if (definition instanceof Operation.SetRule || definition instanceof Operation.SetImplicitTables) {
                level = Math.max(level, RulesTable.LEVEL);
            } else if (definition instanceof Operation.SetIdentity) {
                level = Math.max(level, CredentialsTable.IDENTITY_LEVEL);
            } else if (definition instanceof Operation.SetGroup) {
                level = Math.max(level, GroupEntries.LEVEL);
            }
        }
        return level;
    }

    /** Parses the level in a value. */
    public static int parse(byte[] value) throws CorruptionException {
        try {
            return Integer.parseInt(String.valueOf(SystemTables.parse(value).get("level")));
        } catch (NumberFormatException e) {
            throw new CorruptionException(SystemTables.FORMAT.toString(), 0, 0, "the entry states no level", e);
        }
    }

    /** @throws UnsupportedFormatException if this version does not know the level */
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
    byte[] valueOf(SystemOperation question) {
        Operation.RaiseLevel raise = (Operation.RaiseLevel) question.operation();
        return value(raise.level(), raise.writer());
    }

    public static byte[] value(int level, String writer) {
        return SystemTables.json(out -> {
            out.writeNumberField("level", level);
            out.writeStringField("writer", writer);
        });
    }

    @Override
    Finding decide(SystemOperation question) throws IOException {
        int wanted = ((Operation.RaiseLevel) question.operation()).level();
        int level = question.rules().batchLevel();
        if (wanted == level) {
            return question.exists();
        }
        if (wanted < level || wanted > LEVEL) {
            throw question.refuse(
                    Reason.LEVEL_CONFLICT,
                    "the level of the rules is " + level + " and cannot become " + wanted
                            + ": it can only be raised, and this version knows levels up to " + LEVEL);
        }
        question.rules().raise(wanted);
        return question.adds(valueOf(question));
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
