package io.blockdb.postgres.sql;

import io.blockdb.text.UsageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.postgresql.PGProperty;

/**
 * Converts the libpq-style parameters of a PostgreSQL URL into pgjdbc properties. The driver would silently ignore most
 * of libpq's names.
 */
final class ConnectionParameters {
    /** The libpq parameters whose pgjdbc equivalents differ only in name. */
    private static final Map<String, PGProperty> RENAMED = Map.of(
            "application_name",
            PGProperty.APPLICATION_NAME,
            "channel_binding",
            PGProperty.CHANNEL_BINDING,
            "gssencmode",
            PGProperty.GSS_ENC_MODE,
            "krbsrvname",
            PGProperty.KERBEROS_SERVER_NAME,
            "require_auth",
            PGProperty.REQUIRE_AUTH,
            "sslnegotiation",
            PGProperty.SSL_NEGOTIATION);

    private final String argument;
    private final Properties properties = new Properties();
    private final List<String> warnings = new ArrayList<>();
    private boolean needsWritable;

    /**
     * Converts the parameters, and collects warnings about unsupported ones.
     *
     * @param argument the command-line argument that has the URL, for messages. Messages never quote a parameter's
     *     value
     */
    ConnectionParameters(String argument, Map<String, String> given) {
        this.argument = argument;
        given.forEach(this::add);
        if (properties.remove("sslrootcert", "system")) {
            // Require verify-full: anybody can get a certificate from a public authority, so only the host name check
            // proves anything.
            requireValue(
                    "sslmode beside sslrootcert=system", given.getOrDefault("sslmode", "verify-full"), "verify-full");
            PGProperty.SSL_MODE.set(properties, "verify-full");
            PGProperty.SSL_FACTORY.set(properties, "org.postgresql.ssl.DefaultJavaSSLFactory");
        }
    }

    Properties properties() {
        return properties;
    }

    /** Returns a warning for each parameter that has no effect. */
    List<String> warnings() {
        return List.copyOf(warnings);
    }

    /**
     * Returns whether {@code target_session_attrs} is {@code read-write}, so that a primary whose sessions are
     * read-only is skipped.
     */
    boolean needsWritable() {
        return needsWritable;
    }

    private void add(String name, String value) {
        switch (name) {
            case "target_session_attrs" -> {
                requireValue(name, value, "any", "primary", "read-write", "read-only", "standby", "prefer-standby");
                needsWritable = value.equals("read-write");
                if (!value.matches("any|primary|read-write")) {
                    ignore(name, ", because the command needs the primary");
                }
            }
            case "connect_timeout" -> {
                if (!value.matches("[0-9]{1,6}")) {
                    throw new UsageException(argument + ": expected a number of seconds for " + name);
                }
                PGProperty.CONNECT_TIMEOUT.set(properties, value);
                PGProperty.LOGIN_TIMEOUT.set(properties, value);
            }
            case "keepalives" -> PGProperty.TCP_KEEP_ALIVE.set(properties, !value.equals("0"));
            case "fallback_application_name" -> properties.putIfAbsent(PGProperty.APPLICATION_NAME.getName(), value);
            case "passfile" -> ignore(name, ". Set PGPASSFILE instead");
            case "host" -> ignore(name, ", because the command needs a host name or an IP address");
            case "load_balance_hosts", "loadBalanceHosts" -> ignore(name, ", because the command needs the primary");
            case "service", "replication" -> ignore(name, "");
            default -> {
                PGProperty property = RENAMED.containsKey(name) ? RENAMED.get(name) : PGProperty.forName(name);
                if (property == null) {
                    ignore(name, "");
                } else {
                    property.set(properties, value);
                }
            }
        }
    }

    private void ignore(String name, String remark) {
        warnings.add(argument + ": the parameter " + name + " has no effect" + remark);
    }

    private void requireValue(String name, String value, String... allowed) {
        if (!List.of(allowed).contains(value)) {
            throw new UsageException(argument + ": expected " + String.join(" or ", allowed) + " for " + name);
        }
    }
}
