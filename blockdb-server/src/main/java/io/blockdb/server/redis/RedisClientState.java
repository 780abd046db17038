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
 * Who a client is: its address, its names and its way to the data.
 *
 * <p>Threading: as {@link RedisSession}.
 */
final class RedisClientState {
    private static final Logger LOG = LoggerFactory.getLogger(RedisClientState.class);

    private static final int WRONG = 401;
    private static final int FORBIDDEN = 403;
    private static final int LOCKED = 429;
    private static final String NO_LOGIN = "NOAUTH Authentication required.";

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
     * @param credentials equal for clients that have the same rights now and later
     * @param end when the credentials expire, in milliseconds since the Unix epoch
     */
    private record Login(AccessGuard guard, GuardedStore store, String credentials, long end) {}

    /**
     * @param address address and port of the client
     * @param source only its address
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

    /** Somebody who has not authenticated. Without authentication, that is anybody. */
    private Login anonymousLogin() {
        RequestMetadata facts = facts("CONNECT", null);
        Caller caller;
        try {
            caller = authenticator.admit(facts, true);
        } catch (UnauthorizedException | IOException e) {
            caller = Caller.NOBODY;
        }
        AccessGuard guard = authenticator.guard(facts, caller, services.workers());
        return new Login(guard, guard.store(), "", Long.MAX_VALUE);
    }

    private RequestMetadata facts(String command, @Nullable String authorization) {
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

    /** A secret text that is equal for clients that have authenticated in the same way. */
    String credentials() {
        return login.credentials();
    }

    /** Whether the client may do more than authenticate. */
    boolean isAdmitted() {
        return guard().caller() != Caller.NOBODY;
    }

    /** Fails unless {@link #isAdmitted}. */
    void requireLogin() {
        if (!isAdmitted()) {
            throw new StoreException(ErrorCode.UNAUTHORIZED, "authentication is required");
        }
    }

    /**
     * Authenticates with a name and a password, or with a token.
     *
     * @param user null or {@code default}: the password is a token, or that of the principal {@code default}
     * @throws CommandException if they are wrong, or the attempt was not checked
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
        RequestMetadata facts = facts("AUTH", authorization);
        try {
            Caller caller = authenticator.admit(facts, false);
            AccessGuard guard = authenticator.guard(facts, caller, services.workers());
            login = new Login(
                    guard,
                    guard.store(),
                    caller.id() + " " + authorization,
                    authenticator.tokenEndMillis(caller, password));
            authenticator.trail().done(facts, caller.id(), "logged in");
        } catch (UnauthorizedException e) {
            authenticator.trail().refused(facts, WRONG, e.principal(), String.valueOf(e.getMessage()));
            throw wrongCredentials();
        } catch (LockedOutException e) {
            authenticator.trail().refused(facts, LOCKED, "", String.valueOf(e.getMessage()));
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    private static CommandException wrongCredentials() {
        return new CommandException("WRONGPASS invalid username-password pair or user is disabled.");
    }

    /** Makes the client a stranger if its credentials have ended. */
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

    private void loggedOut(String why) {
        authenticator
                .trail()
                .refused(facts("AUTH", null), WRONG, guard().caller().id(), why);
        login = anonymousLogin();
    }

    /** Records what an administrator has done. */
    void done(String command, String what) {
        authenticator.trail().done(facts(command, null), guard().caller().id(), what);
    }

    /**
     * The error reply for a failure. Its code is the one for which clients of Redis wait or connect again. A missing
     * right goes into the security log.
     */
    String explain(String command, Throwable thrown) {
        Throwable failure = Task.cause(thrown);
        String message = String.valueOf(failure.getMessage());
        if (failure instanceof CommandException) {
            return message;
        }
        return switch (ErrorCode.of(failure)) {
            case UNAUTHORIZED -> refused(command, WRONG, message, NO_LOGIN);
            case FORBIDDEN ->
                refused(
                        command,
                        FORBIDDEN,
                        message,
                        guard().caller().principal() == null ? NO_LOGIN : "NOPERM " + message);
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

    private String refused(String command, int status, String why, String reply) {
        authenticator
                .trail()
                .refused(facts(command, null), status, guard().caller().id(), why);
        return reply;
    }

    /** Forgets the login and the labels. */
    void logout() {
        login = anonymousLogin();
        labels.clear();
        memory.close();
    }

    /** What the client has said about itself: {@code name}, {@code lib-name} or {@code lib-ver}. Empty if nothing. */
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
