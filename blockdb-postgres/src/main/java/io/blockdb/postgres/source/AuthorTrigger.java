package io.blockdb.postgres.source;

import io.blockdb.postgres.sql.SqlSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Installs, checks and removes the author trigger. This statement trigger emits a logical decoding message with its
 * table, the login and the setting {@code blockdb.user}. The trigger, and the schema of its function, have the same
 * name as the connector's replication slot.
 *
 * <p>A statement fires only the triggers of the table that it names, so each partition and each parent of a captured
 * table gets the trigger too.
 */
public record AuthorTrigger(Source source) {

    /**
     * The prefix of the trigger's logical decoding messages. Connectors of release 0.4.0 read only the prefix
     * {@code blockdb}, and ignore these.
     */
    public static final String PREFIX = "blockdb.author";

    /**
     * The PL/pgSQL body of the trigger function. It is {@code SECURITY DEFINER}, so every name is schema-qualified, and
     * it uses no operator. It tests its privilege first, because an {@code EXCEPTION} block would cost a subtransaction
     * for each statement. 3577 is the fixed OID of {@code pg_logical_emit_message}, whose signature differs between
     * versions.
     *
     * <p>PostgreSQL prepares each expression again for each table and transaction. To keep that cheap, the message is
     * not JSON, and the function returns {@code NEW}, which is null here and needs no expression.
     *
     * <p>pgoutput publishes a partition's rows under its root. The message includes that root, because the partition
     * may be gone by the time the message is read.
     */
    private static final String BODY = "DECLARE sent pg_catalog.pg_lsn; BEGIN"
            + " IF pg_catalog.has_function_privilege(3577::pg_catalog.oid, 'EXECUTE') THEN"
            + " sent := pg_catalog.pg_logical_emit_message(true, '" + PREFIX + "', pg_catalog.format("
            + "'%s,%s %I %s', TG_RELID, pg_catalog.pg_partition_root(TG_RELID)::pg_catalog.oid,"
            + " SESSION_USER, pg_catalog.current_setting('blockdb.user', true)));"
            + " END IF; RETURN NEW; END";

    /**
     * The {@code lock_timeout} for installing or dropping a trigger. It is short, because the application's statements
     * queue behind a waiting lock request.
     */
    private static final int LOCK_MILLIS = 100;

    /**
     * The number of failed statements after which a call gives up. The remaining tables wait for the next call, so that
     * the connector can continue recording.
     */
    private static final int FAILURES_MAX = 10;

    private static final String FUNCTION = """
            SELECT coalesce(p.oid, 0), coalesce(proowner, nspowner), prosrc = ? AND prosecdef AND proconfig IS NULL,
                CASE WHEN NOT has_function_privilege(proowner, 3577::oid, 'EXECUTE')
                    THEN format('GRANT EXECUTE ON FUNCTION %s TO %s;', 3577::regprocedure, proowner::regrole) END
            FROM pg_namespace n LEFT JOIN pg_proc p ON pronamespace = n.oid AND proname = 'name_author' AND pronargs = 0
            WHERE nspname = ?""";

    private static final String FAMILY = """
            WITH RECURSIVE followed(id) AS (SELECT unnest(?::oid[])),
                below(id) AS (TABLE followed UNION SELECT inhrelid FROM pg_inherits JOIN below ON inhparent = id),
                above(id) AS (TABLE followed UNION SELECT inhparent FROM pg_inherits JOIN above ON inhrelid = id),
                family AS (TABLE below UNION TABLE above)
            """;

    /**
     * Selects the tables whose author trigger is missing, or is not {@code ENABLE ALWAYS}. The {@code tgtype} 62
     * denotes a statement trigger before insert, update, delete and truncate.
     */
    private static final String TRIGGERS = FAMILY + """
            SELECT c.oid::regclass, tgenabled, pg_has_role(relowner, 'USAGE'),
                EXISTS (SELECT FROM pg_roles r WHERE r.oid = ?::oid AND NOT pg_has_role(r.oid, relowner, 'MEMBER'))
            FROM family JOIN pg_class c ON c.oid = id LEFT JOIN pg_trigger ON tgrelid = id AND tgname = ?
                AND tgfoid = ?::oid AND tgtype = 62 AND tgqual IS NULL AND tgattr::text = ''
            WHERE relkind IN ('r', 'p') AND tgenabled IS DISTINCT FROM 'A' ORDER BY relnamespace, relname""";

    /**
     * Who may correct a fault of the trigger: the connector at any time, the connector only when started with
     * {@code --authors}, or an administrator.
     */
    private enum Cure {
        FOLLOWER,
        FOLLOWER_IF_ASKED,
        ADMIN
    }

    /**
     * A defect of the trigger's installation, with the statements that correct it.
     *
     * @param table the affected table, or null for a fault of the trigger function
     */
    private record Fault(@Nullable String table, String problem, Cure cure, List<String> statements) {

        FollowException refusal(String failure) {
            return FollowException.refusal(
                    problem + (failure.isEmpty() ? "" : " (" + failure + ")"),
                    "Let an admin run",
                    statements.toArray(String[]::new));
        }
    }

    /**
     * All defects of the trigger's installation.
     *
     * @param function the fault of the trigger function, which must be corrected before the others; null if there is
     *     none
     */
    private record Faults(@Nullable Fault function, List<Fault> others) {

        Stream<Fault> all() {
            return Stream.concat(Stream.ofNullable(function), others.stream());
        }
    }

    private String name() {
        return source.name().inSource();
    }

    private String function() {
        return name() + ".name_author()";
    }

    /**
     * Returns the OIDs of the tables whose statements can change this table's rows: the table itself, its partitions
     * and its parents.
     */
    public Set<Long> familyOf(long oid) throws SQLException {
        return source.sql().run(FAMILY + "TABLE family", array(List.of(oid))).stream()
                .map(row -> Long.valueOf(row.get(0)))
                .collect(Collectors.toSet());
    }

    /**
     * Returns the reasons why changes of the tables with these OIDs may lack their author, in the order in which the
     * corrective statements must run.
     */
    public List<FollowException> problems(Collection<Long> oids) throws SQLException {
        return problems(find(oids), Map.of());
    }

    private static List<FollowException> problems(Faults faults, Map<Fault, String> failures) {
        return faults.all()
                .map(fault -> fault.refusal(failures.getOrDefault(fault, "")))
                .toList();
    }

    /** Throws all {@link #problems} of these tables, unless the connector's user has the privileges to correct them. */
    public void requireRightToInstall(Collection<Long> oids) throws SQLException {
        Faults faults = find(oids);
        boolean lacksSchema = faults.function() != null
                && source.sql()
                        .value(
                                "SELECT to_regnamespace(?) IS NULL AND NOT has_database_privilege(current_database(), 'CREATE')",
                                name())
                        .equals("t");
        if (lacksSchema || faults.all().anyMatch(fault -> fault.cure() == Cure.ADMIN)) {
            throw FollowException.all(problems(faults, Map.of()));
        }
    }

    /**
     * Installs the missing function and triggers, with one transaction for each table. Returns the {@link #problems}
     * that remain.
     *
     * @param enable whether to re-enable triggers that somebody has disabled
     * @param corrected receives each table whose trigger was installed or enabled
     */
    public List<FollowException> install(Collection<Long> oids, boolean enable, Consumer<String> corrected)
            throws SQLException {
        Faults faults = find(oids);
        List<Fault> due = faults.all()
                .filter(fault -> fault.cure() == Cure.FOLLOWER || (enable && fault.cure() == Cure.FOLLOWER_IF_ASKED))
                .collect(Collectors.toCollection(ArrayList::new));
        if (due.isEmpty() || (faults.function() != null && !due.contains(faults.function()))) {
            return problems(faults, Map.of());
        }
        // Shuffle the tables, so that the same locked tables do not use up the allowed failures every time. A fault of
        // the trigger function stays first.
        Collections.shuffle(due.subList(1, due.size()));
        Map<Fault, String> failures = new HashMap<>();
        for (Fault fault : due) {
            String failure = attempt(fault.statements());
            if (failure == null) {
                Optional.ofNullable(fault.table()).ifPresent(corrected);
            } else {
                failures.put(fault, failure);
                if (fault.equals(faults.function()) || failures.size() == FAILURES_MAX) {
                    break;
                }
            }
        }
        return problems(find(oids), failures);
    }

    private Faults find(Collection<Long> oids) throws SQLException {
        if (oids.isEmpty()) {
            return new Faults(null, List.of());
        }
        List<String> found =
                source.sql().run(FUNCTION, BODY, name()).stream().findAny().orElse(List.of("0", "0", "", ""));
        String id = found.get(0);
        String owner = found.get(1);
        boolean sound = found.get(2).equals("t");
        String grant = found.get(3);
        List<Fault> others = new ArrayList<>();
        boolean ownsAll = true;
        boolean foreign = false;
        for (List<String> row : source.sql().run(TRIGGERS, array(oids), owner, name(), id)) {
            boolean owned = row.get(2).equals("t");
            others.add(ofTable(row.get(0), row.get(1), owned));
            ownsAll &= owned;
            foreign |= row.get(1).isEmpty() && row.get(3).equals("t");
        }
        if (!grant.isEmpty()) {
            others.add(new Fault(
                    null,
                    "the owner of " + function() + " may send no message, so no change gets its author",
                    Cure.ADMIN,
                    List.of(grant)));
        }
        // Do not attach a function to a table that the function's owner does not own. That owner could rewrite the
        // function, and so run any code as the table's users.
        if (foreign) {
            List<String> statements = new ArrayList<>(List.of("ALTER SCHEMA " + name() + " OWNER TO CURRENT_USER;"));
            if (!id.equals("0")) {
                statements.add("ALTER FUNCTION " + function() + " OWNER TO CURRENT_USER;");
            }
            statements.addAll(definition(true));
            return new Faults(
                    new Fault(
                            null,
                            "the owner of " + function() + " does not own all captured tables",
                            Cure.ADMIN,
                            statements),
                    others);
        }
        return new Faults(
                sound
                        ? null
                        : new Fault(
                                null,
                                "the function " + function() + (id.equals("0") ? " is missing" : " was altered"),
                                ownsAll ? Cure.FOLLOWER : Cure.ADMIN,
                                definition(!owner.equals("0"))),
                others);
    }

    private List<String> definition(boolean hasSchema) {
        return Stream.of(
                        "CREATE SCHEMA " + name() + ";",
                        "GRANT USAGE ON SCHEMA " + name() + " TO PUBLIC;",
                        "CREATE OR REPLACE FUNCTION " + function()
                                + " RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$" + BODY + "$$;")
                .skip(hasSchema ? 1 : 0)
                .toList();
    }

    /**
     * Returns the fault of a table whose trigger is missing or not always enabled.
     *
     * @param enabled the trigger's {@code pg_trigger.tgenabled}; empty if the trigger is missing or has another
     *     definition
     */
    private Fault ofTable(String table, String enabled, boolean owned) {
        String subject = "the author trigger of " + table;
        String create = "CREATE OR REPLACE TRIGGER " + name() + " BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON "
                + table + " EXECUTE FUNCTION " + function() + ";";
        String always = "ALTER TABLE ONLY " + table + " ENABLE ALWAYS TRIGGER " + name() + ";";
        Cure cure = owned ? Cure.FOLLOWER : Cure.ADMIN;
        return switch (enabled) {
            case "" -> new Fault(table, subject + " is missing", cure, List.of(create, always));
            case "O" ->
                new Fault(
                        table, subject + " is disabled for session_replication_role = replica", cure, List.of(always));
            default ->
                new Fault(
                        table, subject + " is disabled", owned ? Cure.FOLLOWER_IF_ASKED : Cure.ADMIN, List.of(always));
        };
    }

    /**
     * Drops the author triggers that the tables with these OIDs do not need. If there are no OIDs, it also drops the
     * trigger function and its schema.
     *
     * @throws FollowException with the statements that could not be run
     */
    public void removeExcept(Collection<Long> oids) throws SQLException {
        List<List<String>> found = source.sql().run(FUNCTION, BODY, name());
        if (found.isEmpty() || found.get(0).get(0).equals("0")) {
            return;
        }
        List<String> statements = new ArrayList<>();
        source.sql().run(FAMILY + """
                SELECT format('DROP TRIGGER %I ON %s;', tgname, tgrelid::regclass) FROM pg_trigger
                WHERE tgfoid = ?::oid AND tgrelid NOT IN (TABLE family) ORDER BY 1""", array(oids), found.get(0).get(0)).forEach(row -> statements.add(row.get(0)));
        if (oids.isEmpty()) {
            // Keep the schema if it contains anything besides the function.
            boolean shared = !source.sql().value("""
                    SELECT 1 FROM pg_depend WHERE refclassid = 'pg_namespace'::regclass AND refobjid = ?::text::regnamespace
                        AND deptype = 'n' OFFSET 1""", name()).isEmpty();
            statements.add("DROP FUNCTION " + function() + ";" + (shared ? "" : " DROP SCHEMA " + name() + ";"));
        }
        for (int done = 0, failures = 0; done < statements.size(); ) {
            String failure = attempt(List.of(statements.get(done)));
            if (failure == null) {
                done++;
            } else if (++failures == FAILURES_MAX) {
                throw FollowException.refusal(
                        "the author trigger is no longer needed, but cannot be removed (" + failure + ")",
                        "Let an admin run",
                        statements.stream().skip(done).toArray(String[]::new));
            }
        }
    }

    /** Runs statements in one transaction with a short lock timeout. Returns why they failed, or null on success. */
    private @Nullable String attempt(List<String> statements) throws SQLException {
        try {
            source.sql()
                    .execute("DO "
                            + SqlSession.literal("BEGIN SET LOCAL lock_timeout = " + LOCK_MILLIS + "; "
                                    + String.join(" ", statements) + " END"));
            return null;
        } catch (SQLException e) {
            if (SqlSession.LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
                return "an open transaction uses the table";
            }
            if (SqlSession.isTransient(e)) {
                throw e;
            }
            return SqlSession.message(e);
        }
    }

    private static String array(Collection<Long> oids) {
        return oids.stream().map(String::valueOf).collect(Collectors.joining(",", "{", "}"));
    }
}
