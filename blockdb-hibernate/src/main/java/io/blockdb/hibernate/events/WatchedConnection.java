package io.blockdb.hibernate.events;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A proxy for a session's JDBC connection that notes whether the application may have set a savepoint. Most
 * transactions set none, and need not pay for the detection of a rollback to one. The objects that the connection
 * creates get {@linkplain Child proxies} too, so that they lead back to this one.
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
            }
            case "setSavepoint", "createStatement", "prepareCall" -> {
                uses++;
                mayHaveSavepoint = true;
            }
            case "unwrap" -> {
                uses++;
                mayHaveSavepoint = true;
                if (arguments[0] instanceof Class<?> type && !type.isInterface() && type.isInstance(target)) {
                    return target; // HikariCP's evictConnection needs this, but its own unwrap skips it.
                }
            }
            case "setCatalog", "setSchema" -> uses++;
            default -> {}
        }
        return watchChild(forward(target, method, arguments), method.getReturnType(), proxy, proxy);
    }

    /** Returns a proxy for the result of a call if that is a statement, metadata or a result set, or else the result. */
    private @Nullable Object watchChild(@Nullable Object result, Class<?> type, Object parent, Object connection) {
        boolean isChild =
                Statement.class.isAssignableFrom(type) || type == ResultSet.class || type == DatabaseMetaData.class;
        return result != null && isChild ? newProxy(type, new Child(result, parent, connection)) : result;
    }

    /**
     * A proxy for a statement, metadata or a result set, whose {@code getConnection} and {@code getStatement} return
     * the proxies that the application knows. Spring closes a connection that differs from its transaction's, Hibernate
     * finds its resources by their statement, and a savepoint on the pool's own connection would go unnoticed.
     *
     * <p>The result of {@link PreparedStatement#executeQuery()} gets no proxy, because that would slow down the reading
     * of every column in the application.
     */
    private final class Child implements InvocationHandler {
        private final Object child;

        /** The proxy whose method has created the child. */
        private final Object parent;

        private final Object connection;

        Child(Object child, Object parent, Object connection) {
            this.child = child;
            this.parent = parent;
            this.connection = connection;
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            switch (method.getName()) {
                case "equals" -> {
                    return arguments[0] instanceof Proxy other && equals(Proxy.getInvocationHandler(other));
                }
                case "getConnection" -> {
                    return connection;
                }
                case "getStatement" -> {
                    if (parent instanceof Statement) {
                        return parent;
                    }
                }
                case "executeQuery" -> {
                    if (method.getParameterCount() == 0) {
                        return forward(child, method, arguments);
                    }
                }
                case "unwrap" -> mayHaveSavepoint = true;
                default -> {}
            }
            return watchChild(forward(child, method, arguments), method.getReturnType(), proxy, connection);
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
