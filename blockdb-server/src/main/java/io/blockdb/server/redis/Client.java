package io.blockdb.server.redis;

import io.blockdb.access.TokenText;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.ForbiddenException;
import io.blockdb.server.security.Gate;
import io.blockdb.server.security.LockedOutException;
import io.blockdb.server.security.RequestFacts;
import io.blockdb.server.security.UnauthorizedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Who a client is: its address, its name, its rights, and what it has subscribed to.
 *
 * <p>Threading: as {@link Session}.
 */
final class Client {
    private static final int WRONG = 401;
    private static final int FORBIDDEN = 403;
    private static final int LOCKED = 429;

    private final Gate gate;
    private final long id;
    private final String address;
    private final String source;
    private final long connectedMillis = System.currentTimeMillis();

    private Caller caller;
    private @Nullable RequestFacts login;
    private String name = "";
    private String library = "";
    private String libraryVersion = "";
    private final Set<String> channels = new HashSet<>(0);
    private final Set<String> patterns = new HashSet<>(0);

    /**
     * @param address address and port of the client
     * @param source only its address
     */
    Client(Gate gate, long id, String address, String source) {
        this.gate = gate;
        this.id = id;
        this.address = address;
        this.source = source;
        this.caller = stranger();
    }

    /** Somebody who has not authenticated. Without authentication, that is anybody. */
    private Caller stranger() {
        try {
            return gate.admit(facts("CONNECT", null), true);
        } catch (UnauthorizedException | IOException e) {
            return Caller.NOBODY;
        }
    }

    private RequestFacts facts(String command, @Nullable String authorization) {
        return new RequestFacts("redis-" + id, command, "redis", source, authorization);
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

    Caller caller() {
        return caller;
    }

    /** Whether the client may do more than authenticate. */
    boolean isAdmitted() {
        return caller != Caller.NOBODY;
    }

    /**
     * Authenticates with a name and a password, or with an API token.
     *
     * @param user null: the password is a token, or that of the principal {@code default}
     * @throws CommandException if they are wrong, or the attempt was not checked
     */
    void authenticate(@Nullable String user, String password) throws IOException {
        if (!gate.enabled()) {
            if (user == null) {
                throw new CommandException("ERR AUTH <password> called without any password configured for the default"
                        + " user. Are you sure your configuration is correct?");
            }
            if (!user.equals("default")) {
                throw wrong();
            }
            return;
        }
        boolean token = user == null && TokenText.parse(password) != null;
        String name = user == null ? "default" : user;
        String authorization = token
                ? "Bearer " + password
                : "Basic "
                        + Base64.getEncoder().encodeToString((name + ":" + password).getBytes(StandardCharsets.UTF_8));
        RequestFacts facts = facts("AUTH", authorization);
        try {
            caller = gate.admit(facts, false);
            login = facts;
            gate.trail().done(facts, caller.id(), "logged in");
        } catch (UnauthorizedException e) {
            gate.trail().refused(facts, WRONG, e.principal(), String.valueOf(e.getMessage()));
            throw wrong();
        } catch (LockedOutException e) {
            gate.trail().refused(facts, LOCKED, "", String.valueOf(e.getMessage()));
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    private static CommandException wrong() {
        return new CommandException("WRONGPASS invalid username-password pair or user is disabled.");
    }

    /** Checks that the client still has its rights, which may have been withdrawn since its last command. */
    void renew() throws IOException {
        RequestFacts facts = login;
        if (facts != null) {
            Caller now = gate.again(facts, caller);
            if (now == null) {
                login = null;
                caller = stranger();
            } else {
                caller = now;
            }
        }
    }

    /** Fails if the client has no right to the table that a command reads or writes. */
    void require(Call call) {
        try {
            if (call.writes()) {
                caller.requireWrite(call.table());
            }
            if (!call.writes() || !call.isBlind()) {
                caller.requireRead(call.table());
            }
        } catch (ForbiddenException e) {
            throw refuse(call.command().name(), e);
        }
    }

    /** Records what an administrator has done. */
    void done(String command, String what) {
        gate.trail().done(facts(command, null), caller.id(), what);
    }

    /** Records a refusal, and returns its reply. */
    CommandException refuse(String command, ForbiddenException refusal) {
        String why = String.valueOf(refusal.getMessage());
        gate.trail().refused(facts(command, null), FORBIDDEN, caller.id(), why);
        return new CommandException(caller.principal() == null ? "NOAUTH Authentication required." : "NOPERM " + why);
    }

    /** Forgets name and password. */
    void logout() {
        login = null;
        caller = stranger();
        name = "";
    }

    String name() {
        return name;
    }

    void name(String chosen) {
        for (int i = 0; i < chosen.length(); i++) {
            if (chosen.charAt(i) < '!' || chosen.charAt(i) > '~') {
                throw new CommandException("ERR Client names cannot contain spaces, newlines or special characters.");
            }
        }
        this.name = chosen;
    }

    void library(String named, String version) {
        this.library = named;
        this.libraryVersion = version;
    }

    String library() {
        return library;
    }

    String libraryVersion() {
        return libraryVersion;
    }

    /** The channels that it listens to. */
    Set<String> channels() {
        return channels;
    }

    /** The patterns of channels that it listens to. */
    Set<String> patterns() {
        return patterns;
    }

    int subscriptions() {
        return channels.size() + patterns.size();
    }
}
