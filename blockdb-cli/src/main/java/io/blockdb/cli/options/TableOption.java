package io.blockdb.cli.options;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The option {@code --table}, which selects the table that a command reads or writes. */
public final class TableOption {
    /** The label of a table's name in the help. Completion uses it to find the arguments that are tables. */
    public static final String LABEL = "TABLE";

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    @Option(
            names = {"-t", "--table"},
            paramLabel = LABEL,
            preprocessor = AttachedValueCheck.Table.class,
            description = "The table; default: default, or the table selected with \\use.")
    private @Nullable String name;

    private boolean attached;

    /**
     * Records that the table name was attached to the option, as in {@code -tusers}. That may be a mistake, because
     * picocli also reads the word {@code -test} as {@code -t est}.
     */
    void attached() {
        attached = true;
    }

    /** Returns the table to read from: that of {@code --table}, or else the session's current table. */
    public TableName toRead() {
        return name == null ? root().session().table() : TableNames.parse(name);
    }

    /**
     * Returns the table to write to: that of {@code --table}, or else the session's current table.
     *
     * @throws UsageException if it is a system table, or if its name was attached to {@code -t} and no such table
     *     exists
     */
    public TableName toWrite() {
        if (name == null) {
            return TableNames.parseWritable(root().session().table().toString());
        }
        TableName table = TableNames.parseWritable(name);
        if (attached && !exists(table)) {
            throw new UsageException("'-t" + name + "' is read as -t " + name + ", but there is no table '" + name
                    + "'. To create the table, write '-t " + name
                    + "'; put -- before a key or value that begins with -");
        }
        return table;
    }

    /** Returns whether {@code --table} is given. */
    public boolean given() {
        return name != null;
    }

    private RootCommand root() {
        return (RootCommand) command.root().userObject();
    }

    private boolean exists(TableName table) {
        try {
            return root().database().reading(Database::tables).stream()
                    .anyMatch(known -> known.name().equals(table));
        } catch (NoDatabaseException e) {
            return false;
        } catch (IOException e) {
            return true; // The command itself will meet the same error, and report it.
        }
    }
}
