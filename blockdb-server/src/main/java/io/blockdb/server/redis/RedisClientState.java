package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.server.security.LockedOutException;
import io.blockdb.server.security.RequestMetadata;
import io.blockdb.server.security.UnauthorizedException;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The identity of one Redis client: its address, its labels, and the login through which it accesses data.
 *
 * <p>Threading: not thread-safe. Used only by the connection's {@link RedisSession}.
 */
final class RedisClientState {
    private static final Logger LOG = LoggerFactory.getLogger(RedisClientState.class);

    private static final int UNAUTHORIZED = 401;
    private static final int FORBIDDEN = 403;
    private static final int LOCKED = 429;
    private static final String NOAUTH_REPLY = "NOAUTH Authentication required.";

    private final RedisServices services;
    private final CallerAuthenticator authenticator;
    private final long id;
    private final String address;
    private final String source;
    private final long connectedMillis = System.currentTimeMillis();
    private final Map<String, String> labels = new HashMap<>(0);
    private final MemoryBudget.Account memory;
    private Login login;

    /**
     * The client's current authentication, and the guarded store that enforces its permissions.
     *
     * @param credentials a secret string that is equal only for clients whose permissions are the same now and later.
     *     Empty for an anonymous client
     * @param end when the credentials expire, in milliseconds since the Unix epoch, or {@link Long#MAX_VALUE} for never
     */
    private record Login(AccessGuard guard, GuardedStore store, String credentials, long end) {}

    /**
     * Creates the state of a newly connected, anonymous client.
     *
     * @param address the client's IP address and port
     * @param source the client's IP address alone
     */
    RedisClientState(RedisServices services, long id, String address, String source) {
        this.services = services;
        this.authenticator = services.gate();
        this.id = id;
        this.address = address;
        this.source = source;
        this.memory = services.memory().forState();
        this.login = anonymousLogin();
    }

    /**
     * Returns the login of a client without credentials. It has whatever access the settings give anonymous callers,
     * which is full access if authentication is disabled.
     */
    private Login anonymousLogin() {
        RequestMetadata metadata = metadata("CONNECT", null);
        Caller caller;
        try {
            caller = authenticator.admit(metadata, true);
        } catch (UnauthorizedException | IOException e) {
            caller = Caller.NOBODY;
        }
        AccessGuard guard = authenticator.guard(metadata, caller, services.workers());
        return new Login(guard, guard.store(), "", Long.MAX_VALUE);
    }

    private RequestMetadata metadata(String command, @Nullable String authorization) {
        return new RequestMetadata("redis-" + id, command, "redis", source, authorization);
    }

    long id() {
        return id;
    }

    String address() {
        return address;
    }

    long connectedMillis() {
        return connectedMillis;
    }

    AccessGuard guard() {
        return login.guard();
    }

    GuardedStore store() {
        return login.store();
    }

    /**
     * Returns a string that is equal for clients that authenticated with the same credentials. It contains the secret,
     * so it must not be logged.
     */
    String credentials() {
        return login.credentials();
    }

    /** Returns whether the client may run commands other than those that need no login, such as {@code AUTH}. */
    boolean isAdmitted() {
        return guard().caller() != Caller.NOBODY;
    }

    /** Throws an authentication error unless {@link #isAdmitted} is true. */
    void requireLogin() {
        if (!isAdmitted()) {
            throw new StoreException(ErrorCode.UNAUTHORIZED, "authentication is required");
        }
    }

    /**
     * Authenticates the client with a name and a password, or with a token.
     *
     * @param user the principal's name. If it is null or {@code default}, {@code password} is either a token or the
     *     password of the principal {@code default}
     * @throws CommandException if the credentials are wrong, or were not checked because of a lockout
     */
    void authenticate(@Nullable String user, String password) throws IOException {
        if (!authenticator.enabled()) {
            if (user == null) {
                throw new CommandException("ERR AUTH <password> called without any password configured for the default"
                        + " user. Are you sure your configuration is correct?");
            }
            if (!user.equals("default")) {
                throw wrongCredentials();
            }
            return;
        }
        boolean token = (user == null || user.equals("default")) && authenticator.isToken(password);
        String name = user == null ? "default" : user;
        String authorization = token
                ? "Bearer " + password
                : "Basic " + Base64.getEncoder().encodeToString((name + ":" + password).getBytes(UTF_8));
        RequestMetadata metadata = metadata("AUTH", authorization);
        try {
            Caller caller = authenticator.admit(metadata, false);
            AccessGuard guard = authenticator.guard(metadata, caller, services.workers());
            login = new Login(
                    guard,
                    guard.store(),
                    caller.id() + " " + authorization,
                    authenticator.tokenEndMillis(caller, password));
            authenticator.trail().done(metadata, caller.id(), "logged in");
        } catch (UnauthorizedException e) {
            authenticator.trail().refused(metadata, UNAUTHORIZED, e.principal(), String.valueOf(e.getMessage()));
            throw wrongCredentials();
        } catch (LockedOutException e) {
            authenticator.trail().refused(metadata, LOCKED, "", String.valueOf(e.getMessage()));
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    private static CommandException wrongCredentials() {
        return new CommandException("WRONGPASS invalid username-password pair or user is disabled.");
    }

    /** Checks the client's credentials again, and makes it anonymous if they have expired or been revoked. */
    void renew() {
        try {
            if (login.end() != Long.MAX_VALUE
                    && login.end() <= services.gate().calendar().millis()) {
                loggedOut("the token has expired");
            }
            if (!isAdmitted() && !authenticator.enabled()) {
                login = anonymousLogin();
            }
            Caller unused = guard().now();
        } catch (UnauthorizedException e) {
            loggedOut(String.valueOf(e.getMessage()));
        } catch (IOException | IllegalStateException e) {
            LOG.debug("The rights of a client cannot be read now. Its commands will say so", e);
        }
    }

    private void loggedOut(String reason) {
        authenticator
                .trail()
                .refused(metadata("AUTH", null), UNAUTHORIZED, guard().caller().id(), reason);
        login = anonymousLogin();
    }

    /** Records an administrative action of this client in the security log. */
    void done(String command, String what) {
        authenticator.trail().done(metadata(command, null), guard().caller().id(), what);
    }

    /**
     * Converts a failure to the text of an error reply. Transient failures get codes such as {@code LOADING}, on which
     * Redis clients wait or reconnect. Authentication and permission failures are also written to the security log.
     */
    String explain(String command, Throwable thrown) {
        Throwable failure = Task.cause(thrown);
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof CommandException) {
            return message;
        }
        return switch (ErrorCode.of(failure)) {
            case UNAUTHORIZED -> logDenial(command, UNAUTHORIZED, message, NOAUTH_REPLY);
            case FORBIDDEN ->
                logDenial(
                        command,
                        FORBIDDEN,
                        message,
                        guard().caller().principal() == null ? NOAUTH_REPLY : "NOPERM " + message);
            case UNAVAILABLE -> "LOADING " + message;
            case NO_LEADER -> "CLUSTERDOWN " + message;
            case READ_ONLY -> "READONLY " + message;
            case DISK_FULL -> "MISCONF " + message;
            case DEADLINE -> "ERR " + message + ", for example with SCAN (server.request_timeout)";
            case OUTCOME_UNKNOWN -> "ERR the outcome is unknown, the write may or may not have happened: " + message;
            case INVALID, NOT_FOUND, DUPLICATE_KEY, CONFLICT, DEADLOCK, LOCKED, ERASED, TOO_LARGE, BUSY, DAMAGED ->
                "ERR " + message;
            case INTERNAL -> {
                if (failure instanceof IOException) {
                    yield "ERR " + message;
                }
                LOG.error("A command failed", failure);
                yield "ERR internal error, see the server's log";
            }
        };
    }

    private String logDenial(String command, int status, String reason, String reply) {
        authenticator
                .trail()
                .refused(metadata(command, null), status, guard().caller().id(), reason);
        return reply;
    }

    /** Makes the client anonymous, and clears its labels. */
    void logout() {
        login = anonymousLogin();
        labels.clear();
        memory.close();
    }

    /**
     * Returns the client's {@code name}, {@code lib-name} or {@code lib-ver} label, or an empty string if it has not
     * set one.
     */
    String label(String kind) {
        return labels.getOrDefault(kind, "");
    }

    void label(String kind, String text) {
        if (!text.chars().allMatch(c -> c >= '!' && c <= '~')) {
            throw new CommandException("ERR " + (kind.equals("name") ? "Client names" : kind)
                    + " cannot contain spaces, newlines or special characters.");
        }
        memory.take(text.length(), "this name");
        memory.give(label(kind).length());
        labels.put(kind, text);
    }
}
