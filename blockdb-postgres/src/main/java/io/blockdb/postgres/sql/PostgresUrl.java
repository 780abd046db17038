package io.blockdb.postgres.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.text.UsageException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.StringJoiner;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;

/**
 * The URL of a PostgreSQL database, with one or more hosts. Neither {@link #toString} nor any error message contains
 * the password.
 */
public final class PostgresUrl {

    private static final String HOST = "(?:[\\w.-]++|\\[[\\p{XDigit}:.]+])";
    private static final Pattern FORM = Pattern.compile("(?:jdbc:)?postgres(?:ql)?://"
            + "(?:(?<user>[^:/?]*)(?::(?<password>[^/?]*))?@)?"
            + "(?<hosts>(?:" + HOST + "(?::\\d{1,5}+)?,?)*+)"
            + "(?:/(?<database>[^/?@]*))?(?:\\?(?<query>\\w+=.*))?");

    /** How long a connection with a deadline may be silent, unless the parameter {@code socketTimeout} overrides it. */
    private static final int SILENCE_SECONDS = 30;

    private static final Map<String, String> REPLICATION =
            Map.of("replication", "database", "preferQueryMode", "simple");

    private final String argument;

    /** The hosts, each as {@code HOST} or {@code HOST:PORT}. */
    private final List<String> hosts;

    private final String database;
    private final ConnectionParameters parameters;
    private final Properties properties = new Properties();
    private final long owner;
    private final int silenceSeconds;

    /**
     * Parses a libpq or JDBC connection URL.
     *
     * @param command the command's name, which becomes part of {@code application_name}
     * @param argument the command-line argument that has the URL, for messages
     * @param variables returns the value of an environment variable, or an empty string
     */
    public PostgresUrl(String text, String command, String argument, UnaryOperator<String> variables) {
        this.argument = argument;
        Matcher url = FORM.matcher(text);
        if (!url.matches()) {
            throw malformed();
        }
        properties.putAll(
                Map.of("ApplicationName", "blockdb " + command, "tcpKeepAlive", "true", "loginTimeout", "30"));
        // Without this, the driver sets application_name with SET, and a connection pooler may pass the session with
        // that name on to its next client.
        properties.setProperty("assumeMinServerVersion", "10");
        Map<String, String> given = new LinkedHashMap<>();
        for (String name : List.of("user", "password", "sslmode", "sslrootcert")) {
            set(given, name, variables.apply("PG" + name.toUpperCase(Locale.ROOT)));
        }
        set(given, "user", decode(url.group("user")));
        set(given, "password", decode(url.group("password")));
        for (String parameter :
                Objects.requireNonNullElse(url.group("query"), "").split("&", -1)) {
            int equals = parameter.indexOf('=');
            if (equals > 0) {
                set(given, parameter.substring(0, equals), decode(parameter.substring(equals + 1)));
            } else if (!parameter.isEmpty()) {
                throw malformed();
            }
        }
        hosts = takeHosts(url.group("hosts"), given);
        database = Objects.requireNonNullElse(given.remove("dbname"), decode(url.group("database")));
        parameters = new ConnectionParameters(argument, given);
        properties.putAll(parameters.properties());
        owner = new SecureRandom().nextLong() & Long.MAX_VALUE;
        silenceSeconds = 0;
    }

    private PostgresUrl(PostgresUrl other, List<String> hosts, Map<String, String> more, int silenceSeconds) {
        this.silenceSeconds = silenceSeconds;
        owner = other.owner;
        argument = other.argument;
        this.hosts = hosts;
        database = other.database;
        parameters = other.parameters;
        properties.putAll(other.properties);
        properties.putAll(more);
    }

    /**
     * Returns the hosts with their ports. As in libpq, the parameters {@code host} and {@code port} override the URL's
     * authority, and a single port applies to all hosts.
     */
    private List<String> takeHosts(String authority, Map<String, String> given) {
        List<String> names = new ArrayList<>();
        List<String> ports = new ArrayList<>();
        for (Matcher host = Pattern.compile("(" + HOST + "):?(\\d*)").matcher(authority); host.find(); ) {
            names.add(host.group(1));
            ports.add(host.group(2));
        }
        String named = given.getOrDefault("host", "");
        if (named.matches("[\\w.:-]++(?:,[\\w.:-]++)*+")) {
            given.remove("host");
            names = Stream.of(named.split(","))
                    .map(name -> name.contains(":") ? "[" + name + "]" : name)
                    .toList();
        }
        ports = List.of(Objects.requireNonNullElse(given.remove("port"), String.join(",", ports))
                .split(",", -1));
        if (names.isEmpty() || (ports.size() > 1 && ports.size() != names.size())) {
            throw malformed();
        }
        List<String> hostsWithPorts = new ArrayList<>();
        for (int i = 0; i < names.size(); i++) {
            String port = ports.get(ports.size() == 1 ? 0 : i);
            if (!port.matches("\\d{0,5}")) {
                throw malformed();
            }
            hostsWithPorts.add(names.get(i) + (port.isEmpty() ? "" : ":" + port));
        }
        return hostsWithPorts;
    }

    /** Returns a warning for each URL parameter that has no effect. */
    public List<String> warnings() {
        return parameters.warnings();
    }

    /**
     * Returns this URL narrowed to the first host that is currently a primary. A URL with one host is returned
     * unchecked. Given several hosts, the driver would choose again for each connection, so a connector could check one
     * server's history and then read another's WAL.
     *
     * @throws SQLException with a transient SQLSTATE if several primaries are on different timelines. The earlier
     *     timeline may be that of a former primary, or the later timeline that of a promoted copy, and only an operator
     *     can tell
     */
    public PostgresUrl primary() throws SQLException {
        if (hosts.size() == 1) {
            return this;
        }
        StringJoiner findings = new StringJoiner("; ", "expected a primary among the hosts. ", "");
        String state = null;
        List<PostgresUrl> primaries = new ArrayList<>();
        for (String host : hosts) {
            PostgresUrl one = new PostgresUrl(this, List.of(host), Map.of(), silenceSeconds);
            try {
                one.requirePrimary();
                primaries.add(one);
            } catch (SQLException e) {
                findings.add(host + ": " + SqlSession.message(e));
                // Prefer a transient SQLSTATE, because a retry is worthwhile if any host may yet become the primary.
                state = state == null || SqlSession.isTransient(e) ? e.getSQLState() : state;
            }
        }
        if (primaries.isEmpty()) {
            throw new SQLException(findings.toString(), state);
        } else if (primaries.size() > 1) {
            requireOneTimeline(primaries);
        }
        return primaries.get(0);
    }

    /**
     * Throws if the primaries are on different timelines. Several primaries on one timeline are accepted, because the
     * hosts may lead to the same server, for example through two poolers.
     */
    private static void requireOneTimeline(List<PostgresUrl> primaries) throws SQLException {
        Map<Long, String> found = new LinkedHashMap<>();
        for (PostgresUrl primary : primaries) {
            long timeline = primary.timeline();
            found.putIfAbsent(timeline, primary.hosts.get(0) + " on timeline " + timeline);
        }
        if (found.size() > 1) {
            throw new SQLException(
                    "expected one primary, found " + String.join(" and ", found.values())
                            + ". The higher timeline was promoted later. Stop the server that your application must not use,"
                            + " or take it out of the address",
                    SqlSession.CANNOT_CONNECT_NOW);
        }
    }

    /**
     * Returns the server's current timeline. It is taken from the name of the current WAL file, which needs no
     * privilege.
     */
    private long timeline() throws SQLException {
        try (SqlSession sql = new SqlSession(this)) {
            return Long.parseLong(sql.value("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)"), 16);
        }
    }

    private void requirePrimary() throws SQLException {
        try (Connection connection = connect(() -> false);
                Statement statement = connection.createStatement();
                ResultSet role = statement.executeQuery(
                        "SELECT pg_catalog.pg_is_in_recovery(), pg_catalog.current_setting('transaction_read_only') = 'on'")) {
            role.next();
            boolean standby = role.getBoolean(1);
            if (standby || (parameters.needsWritable() && role.getBoolean(2))) {
                throw new SQLException(standby ? "it is a standby" : "it is read-only", SqlSession.READ_ONLY);
            }
        }
    }

    /**
     * Returns a URL for replication connections to the same database, which accept both replication commands and SQL.
     */
    public PostgresUrl forReplication() {
        return new PostgresUrl(this, hosts, REPLICATION, silenceSeconds);
    }

    /** Returns a URL for ordinary, non-replication connections to the same database. */
    PostgresUrl forQueries() {
        PostgresUrl plain = new PostgresUrl(this, hosts, Map.of(), silenceSeconds);
        plain.properties.remove("replication");
        return plain;
    }

    /**
     * Returns a URL for connections to the same database that fail if the server falls silent. See
     * {@link DeadlineSocket}.
     */
    public PostgresUrl withDeadline() {
        String given = properties.getProperty("socketTimeout", "0");
        if (!given.matches("[0-9]{1,9}")) {
            throw new UsageException(argument + ": expected a number of seconds for socketTimeout");
        }
        int seconds = Integer.parseInt(given);
        return new PostgresUrl(this, hosts, Map.of(), seconds == 0 ? SILENCE_SECONDS : seconds);
    }

    /** Returns the database's name, or an empty string if the URL leaves it to the server. */
    public String database() {
        return database;
    }

    /**
     * Returns a random number that distinguishes this command's connections from all others. URLs derived from this one
     * share it.
     */
    public long owner() {
        return owner;
    }

    private static void set(Map<String, String> given, String name, String value) {
        if (!value.isEmpty()) {
            given.put(name, value);
        }
    }

    private String decode(@Nullable String part) {
        try {
            return part == null ? "" : URLDecoder.decode(part.replace("+", "%2B"), UTF_8);
        } catch (IllegalArgumentException quotesThePart) {
            throw malformed();
        }
    }

    private UsageException malformed() {
        return new UsageException(argument + ": expected postgresql://USER@HOST:PORT/DATABASE, with special characters"
                + " percent-encoded. Give the password in PGPASSWORD or ~/.pgpass");
    }

    boolean hasDeadline() {
        return silenceSeconds > 0;
    }

    boolean isForReplication() {
        return properties.containsKey("replication");
    }

    /** Returns after how many executions the driver may turn a statement into a server-side prepared statement. */
    int prepareThreshold() throws SQLException {
        return PGProperty.PREPARE_THRESHOLD.getInt(properties);
    }

    /**
     * Opens a connection without server-side prepared statements, because a pooler may share its session.
     *
     * @param serverWorks checks whether the server is still executing a request, so that a silent connection may wait
     *     beyond its deadline
     */
    Connection connect(BooleanSupplier serverWorks) throws SQLException {
        String address = "jdbc:postgresql://" + hostsAndDatabase();
        Properties stateless = new Properties();
        stateless.putAll(properties);
        PGProperty.PREPARE_THRESHOLD.set(stateless, 0);
        // With readOnlyMode=always, the driver would make the whole session read-only, and a pooler may share that
        // session.
        stateless.remove("readOnlyMode", "always");
        return hasDeadline()
                ? DeadlineSocket.Factory.connect(
                        address, stateless, new DeadlineSocket.Deadline(silenceSeconds, serverWorks))
                : new org.postgresql.Driver().connect(address, stateless);
    }

    private String hostsAndDatabase() {
        return String.join(",", hosts) + "/" + URLEncoder.encode(database, UTF_8);
    }

    @Override
    public String toString() {
        return "PostgreSQL at " + hostsAndDatabase();
    }
}
