package io.blockdb.postgres.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.text.UsageException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;

/** The address of a PostgreSQL database. Its text and its messages never have the password. */
public final class PostgresUrl {

    private static final Pattern FORM = Pattern.compile("(?:jdbc:)?postgres(?:ql)?://"
            + "(?:(?<user>[^:/?]*)(?::(?<password>[^/?]*))?@)?"
            + "(?<hosts>(?:(?:[\\w.-]++|\\[[\\p{XDigit}:.]+])(?::\\d{1,5}+)?,?)++)"
            + "(?:/(?<database>[^/?@]*))?(?:\\?(?<query>\\w+=.*))?");

    /** The longest silence of a connection, unless the parameter {@code socketTimeout} gives another. */
    private static final int SILENCE_SECONDS = 30;

    private static final Map<String, String> REPLICATION =
            Map.of("replication", "database", "preferQueryMode", "simple");

    private final String argument;
    private final String place;
    private final Properties properties = new Properties();
    private final long owner;
    private final int silenceSeconds;

    /**
     * Parses an address.
     *
     * @param command the command, as PostgreSQL lists its connections
     * @param argument where the user gave the text, for messages
     * @param variables returns an environment variable, or an empty text
     */
    public PostgresUrl(String text, String command, String argument, UnaryOperator<String> variables) {
        this.argument = argument;
        Matcher url = FORM.matcher(text);
        if (!url.matches()) {
            throw malformed();
        }
        properties.putAll(
                Map.of("ApplicationName", "blockdb " + command, "tcpKeepAlive", "true", "loginTimeout", "30"));
        // Otherwise the driver sends the application's name with SET, which a pool may pass on to its next client.
        properties.setProperty("assumeMinServerVersion", "10");
        for (String name : List.of("user", "password", "sslmode", "sslrootcert")) {
            set(name, variables.apply("PG" + name.toUpperCase(Locale.ROOT)));
        }
        set("user", decode(url.group("user")));
        set("password", decode(url.group("password")));
        for (String parameter :
                Objects.requireNonNullElse(url.group("query"), "").split("&", -1)) {
            int equals = parameter.indexOf('=');
            if (equals > 0) {
                set(parameter.substring(0, equals), decode(parameter.substring(equals + 1)));
            } else if (!parameter.isEmpty()) {
                throw malformed();
            }
        }
        place = url.group("hosts") + "/" + URLEncoder.encode(decode(url.group("database")), UTF_8);
        owner = new SecureRandom().nextLong() & Long.MAX_VALUE;
        silenceSeconds = 0;
    }

    private PostgresUrl(PostgresUrl other, Map<String, String> more, int silenceSeconds) {
        this.silenceSeconds = silenceSeconds;
        owner = other.owner;
        argument = other.argument;
        place = other.place;
        properties.putAll(other.properties);
        properties.putAll(more);
    }

    /** The same database, for connections that also take the commands of logical replication. */
    public PostgresUrl forReplication() {
        return new PostgresUrl(this, REPLICATION, silenceSeconds);
    }

    /** The same database, for ordinary connections. */
    PostgresUrl forQueries() {
        PostgresUrl plain = new PostgresUrl(this, Map.of(), silenceSeconds);
        plain.properties.remove("replication");
        return plain;
    }

    /** The same database, for connections that fail when they fall silent. See {@link DeadlineSocket}. */
    public PostgresUrl withDeadline() {
        String given = properties.getProperty("socketTimeout", "0");
        if (!given.matches("[0-9]{1,9}")) {
            throw new UsageException(argument + ": expected a number of seconds for socketTimeout");
        }
        int seconds = Integer.parseInt(given);
        return new PostgresUrl(this, Map.of(), seconds == 0 ? SILENCE_SECONDS : seconds);
    }

    /** The name of the database; empty if the address leaves it to the server. */
    public String database() {
        return URLDecoder.decode(place.substring(place.indexOf('/') + 1), UTF_8);
    }

    /** A random number that tells the connections of one command from all others. Derived addresses share it. */
    public long owner() {
        return owner;
    }

    private void set(String name, String value) {
        if (!value.isEmpty()) {
            properties.setProperty(name, value);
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

    /** After how many runs the driver may keep a statement on the server. */
    int prepareThreshold() throws SQLException {
        return PGProperty.PREPARE_THRESHOLD.getInt(properties);
    }

    /**
     * Opens a connection that keeps no statement on the server, because it may be shared.
     *
     * @param serverWorks whether a silent connection may wait beyond its deadline
     */
    Connection connect(BooleanSupplier serverWorks) throws SQLException {
        String address = "jdbc:postgresql://" + place;
        Properties stateless = new Properties();
        stateless.putAll(properties);
        PGProperty.PREPARE_THRESHOLD.set(stateless, 0);
        // With "always", the driver would make the whole session read-only.
        stateless.remove("readOnlyMode", "always");
        return hasDeadline()
                ? DeadlineSocket.Factory.connect(
                        address, stateless, new DeadlineSocket.Deadline(silenceSeconds, serverWorks))
                : new org.postgresql.Driver().connect(address, stateless);
    }

    @Override
    public String toString() {
        return "PostgreSQL at " + place;
    }
}
