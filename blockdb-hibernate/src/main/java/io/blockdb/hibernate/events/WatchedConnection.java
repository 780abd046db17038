package io.blockdb.hibernate.events;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A proxy for a session's JDBC connection that notes whether the application may have set a savepoint. Most
 * transactions set none, and need not pay for the detection of a rollback to one. Prepared statements get a proxy too,
 * so that their {@code getConnection} returns the watched connection. No other call is changed.
 *
 * <p>Only connections that come straight from HikariCP are watched. Applications cast the connections of drivers and of
 * some other pools, and a wrapping data source can share its connection with code that bypasses the proxy.
 *
 * <p>Confined to the thread that uses the session.
 */
final class WatchedConnection implements InvocationHandler {
    /** Matches the start of a statement that can neither set a savepoint nor call a procedure that does. */
    private static final Pattern QUERY_OR_WRITE =
            Pattern.compile("(?is)(?:[\\s(]+|/\\*.*?\\*/)*+(?:select|insert|update|delete|merge|with)\\b");

    private final Connection target;
    private boolean mayHaveSavepoint;
    private long uses;

    private WatchedConnection(Connection target) {
        this.target = target;
    }

    /** Returns a proxy for a connection that has just been borrowed, or the connection if it cannot be watched. */
    static Connection watch(Connection connection) {
        if (!connection.getClass().getName().startsWith("com.zaxxer.hikari.")) {
            return connection;
        }
        return newProxy(Connection.class, new WatchedConnection(connection));
    }

    private static <T> T newProxy(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(WatchedConnection.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    /** Returns the watcher of a session's connection, or null if that connection is not watched. */
    static @Nullable WatchedConnection of(Connection connection) {
        return connection instanceof Proxy
                        && Proxy.getInvocationHandler(connection) instanceof WatchedConnection watched
                ? watched
                : null;
    }

    /** Returns the connection behind a proxy, or the argument if it is not watched. */
    static Connection unwatched(Connection connection) {
        WatchedConnection watched = of(connection);
        return watched == null ? connection : watched.target;
    }

    /** Returns whether a savepoint may have been set since the connection was borrowed from the pool. */
    boolean mayHaveSavepoint() {
        return mayHaveSavepoint;
    }

    /**
     * Returns the number of calls that have prepared a statement, or may have switched to another tenant's tables. If
     * it has not changed since a flush, the flushed rows are still in the tables in which they were locked.
     */
    long uses() {
        return uses;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        switch (method.getName()) {
            case "equals" -> {
                return arguments[0] instanceof Connection other && equals(of(other));
            }
            case "prepareStatement" -> {
                uses++;
                mayHaveSavepoint |= !(arguments[0] instanceof String sql && isQueryOrWrite(sql));
                Object statement = Objects.requireNonNull(forward(target, method, arguments));
                return newProxy(PreparedStatement.class, new WatchedStatement(statement, proxy));
            }
            case "setSavepoint", "createStatement", "prepareCall", "getMetaData", "unwrap" -> {
                uses++;
                mayHaveSavepoint = true;
            }
            case "setCatalog", "setSchema" -> uses++;
            default -> {}
        }
        return forward(target, method, arguments);
    }

    /** Keeps a prepared statement from handing out the pool's connection, on which a savepoint would go unnoticed. */
    private final class WatchedStatement implements InvocationHandler {
        private final Object statement;
        private final Object watchedConnection;

        WatchedStatement(Object statement, Object watchedConnection) {
            this.statement = statement;
            this.watchedConnection = watchedConnection;
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            switch (method.getName()) {
                case "equals" -> {
                    return arguments[0] instanceof Proxy other && equals(Proxy.getInvocationHandler(other));
                }
                case "getConnection" -> {
                    return watchedConnection;
                }
                case "unwrap" -> mayHaveSavepoint = true;
                default -> {}
            }
            return forward(statement, method, arguments);
        }
    }

    private static @Nullable Object forward(Object receiver, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(receiver, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    private static boolean isQueryOrWrite(String sql) {
        return sql.indexOf(';') < 0 && QUERY_OR_WRITE.matcher(sql).lookingAt();
    }
}
