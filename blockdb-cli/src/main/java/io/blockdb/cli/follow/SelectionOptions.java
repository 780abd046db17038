package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import io.blockdb.postgres.columns.FollowOption;
import io.blockdb.postgres.columns.HashSecret;
import io.blockdb.postgres.columns.Selection;
import io.blockdb.postgres.source.SourceCatalog;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of the {@code follow} command that select the tables and columns to capture. */
final class SelectionOptions {

    /**
     * The regular expression for a PostgreSQL identifier, which must be in double quotes if it contains a dot or a
     * comma.
     */
    private static final String NAME = "(?:\"[^\"]++\"|[^\".,]++)";

    /**
     * Matches one item of a comma-separated column list, {@code [[SCHEMA.]TABLE.]COLUMN}. An item without a table
     * belongs to the table of the previous item.
     */
    private static final Pattern ITEM =
            Pattern.compile("(?:(?<table>" + NAME + "(?:\\." + NAME + ")?)\\.)?(?<column>" + NAME + ")(?:,(?=.)|\\z)");

    @Option(
            names = {"-t", "--table"},
            paramLabel = "SCHEMA.TABLE",
            description = "A table to capture. Can be repeated.")
    private List<String> tables = new ArrayList<>();

    @Option(
            names = "--events",
            paramLabel = "SCHEMA.TABLE",
            description = "Capture an outbox table: record inserts and ignore deletes. Can be repeated.")
    private List<String> outboxes = new ArrayList<>();

    @Option(
            names = "--schema",
            paramLabel = "SCHEMA",
            description = "Capture all current and future tables of a schema. A table that may contain secrets is"
                    + " skipped until you select its columns.")
    private List<String> schemas = new ArrayList<>();

    @Option(
            names = "--exclude",
            paramLabel = "TABLE.COLUMN,...",
            description = "Exclude these columns from the ledger. The exclusion persists across restarts.")
    private List<String> excluded = new ArrayList<>();

    @Option(
            names = "--columns",
            paramLabel = "TABLE.COLUMN,...",
            description = "Capture only these columns of a table. Columns added later are excluded.")
    private List<String> listed = new ArrayList<>();

    @Option(
            names = "--hash-key",
            paramLabel = "SCHEMA.TABLE",
            description = "Record an HMAC of each key instead of the key itself. Must be set before the initial load.")
    private List<String> hashed = new ArrayList<>();

    @Option(
            names = "--secret-file",
            paramLabel = "FILE",
            description = "File containing the HMAC secret for --hash-key. Also required for every later run, --check"
                    + " and --remove.")
    private @Nullable Path secretFile;

    @Option(names = "--proved", description = "Enable state proofs for all current and future captured tables.")
    private boolean proved;

    @Option(
            names = "--authors",
            description = "Install a trigger that attributes each change to the user in the blockdb.user setting, or"
                    + " else to the login role. With --remove, remove only the trigger.")
    private boolean authors;

    Selection parse() throws IOException {
        Map<TableName, Boolean> named = new TreeMap<>();
        tables.forEach(table -> named.put(SourceCatalog.parseName(table), false));
        for (String outbox : outboxes) {
            if (Boolean.FALSE.equals(named.put(SourceCatalog.parseName(outbox), true))) {
                throw new UsageException(outbox + " is named by both --table and --events: choose one");
            }
        }
        Set<FollowOption> options = EnumSet.noneOf(FollowOption.class);
        if (authors) {
            options.add(FollowOption.AUTHORS);
        }
        if (proved) {
            options.add(FollowOption.PROVED);
        }
        return new Selection(
                named,
                new TreeSet<>(schemas.stream().map(SelectionOptions::unquoted).toList()),
                columns("--exclude", excluded),
                columns("--columns", listed),
                new TreeSet<>(hashed.stream().map(SourceCatalog::parseName).toList()),
                options,
                secretFile == null ? HashSecret.NONE : HashSecret.read(secretFile));
    }

    private static Map<TableName, Set<String>> columns(String option, List<String> lists) {
        Map<TableName, Set<String>> columns = new TreeMap<>();
        for (String list : lists) {
            Matcher item = ITEM.matcher(list);
            TableName table = null;
            int at = 0;
            do {
                boolean found =
                        !list.contains("://") && item.region(at, list.length()).lookingAt();
                if (found && item.group("table") != null) {
                    table = SourceCatalog.parseName(item.group("table"));
                }
                if (!found || table == null) {
                    // Do not echo a misplaced connection URL, which may contain a password.
                    throw new UsageException(
                            option + ": expected SCHEMA.TABLE.COLUMN, and further columns after commas;" + " found "
                                    + (list.contains("://") ? "an address" : "'" + list + "'"));
                }
                columns.computeIfAbsent(table, unused -> new TreeSet<>()).add(unquoted(item.group("column")));
                at = item.end();
            } while (at < list.length());
        }
        return columns;
    }

    private static String unquoted(String name) {
        if (name.contains("://")) {
            throw new UsageException("expected a name, found an address");
        }
        return name.replace("\"", "");
    }
}
