package io.blockdb.server.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.security.RecordedReads;
import io.blockdb.server.security.SecurityLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Goes through every command as every kind of caller, and withdraws rights at the worst moments. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("gate")
class RedisRightsTest {
    /** What a command needs, and who has that. */
    private enum Need {
        NOTHING("nobody removed none other reader writer both auditor admin"),
        LOGIN("none other reader writer both auditor admin"),
        READ("reader both admin"),
        WRITE("writer both admin"),
        READ_AND_WRITE("both admin"),
        ADMIN("admin");

        private final String callers;

        Need(String callers) {
            this.callers = callers;
        }

        boolean isMetBy(String caller) {
            return List.of(callers.split(" ")).contains(caller);
        }
    }

    private static final Map<Need, String> COMMANDS = Map.of(
            Need.NOTHING,
            "auth a b c, hello 4, reset, quit",
            Need.LOGIN,
            "ping, echo x, select 0, client id, multi, exec, discard, unwatch, unsubscribe, punsubscribe, command count,"
                    + " config get port, info, time, flushall, flushdb, swapdb, replicaof, slaveof, shutdown, debug,"
                    + " restore, migrate, blockdb.actor ann",
            Need.READ,
            "get k, getrange k 0 1, mget k, strlen k, exists k, type k, keys *, scan 0, dbsize, ttl k, pttl k,"
                    + " expiretime k, pexpiretime k, blockdb.history k, watch k, subscribe c, psubscribe c, pubsub numpat",
            Need.WRITE,
            "set k 1, setex k 900 1, psetex k 900000 1, mset k 1, publish c m",
            Need.READ_AND_WRITE,
            "set k 1 nx, set k 1 get, setnx k 1, msetnx k 1, getset k 1, getdel g, getex k, incr k, decr k, incrby k 1,"
                    + " decrby k 1, incrbyfloat k 1, append k 1, setrange k 0 1, del g, unlink g, rename k k,"
                    + " renamenx k k, copy g k, expire g 900, pexpire g 900, expireat g 1, pexpireat g 1, persist k",
            Need.ADMIN,
            "clusterjoin nowhere");

    private static final Grant READER = Grant.of(Role.READER, RedisTables.of(0));
    private static final Grant WRITER = Grant.of(Role.WRITER, RedisTables.of(0));

    private final Map<String, String> tokens = new HashMap<>();
    private final Map<String, String> ids = new HashMap<>();
    private final List<String> audit = new CopyOnWriteArrayList<>();
    private final ch.qos.logback.classic.Logger trail =
            (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(SecurityLog.LOGGER);
    private final AppenderBase<ILoggingEvent> lines = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent line) {
            audit.add(line.getFormattedMessage());
        }
    };
    private final RecordedReads reads = new RecordedReads("redis");
    private RedisFixture server;

    Map<String, String> settings() throws IOException {
        return Map.of();
    }

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            Principal admin = db.principals().add("admin", List.of(Grant.of(Role.ADMIN)), "");
            tokens.put(
                    "admin",
                    db.principals().createToken(admin.id(), "", 0, "").text().reveal());
        }
        Map<String, String> settings = reads.settings(settings());
        settings.put("auth.enabled", "true");
        server = RedisFixture.start(directory, settings);
        lines.start();
        trail.addAppender(lines);
        trail.setAdditive(false);
        add("none");
        add("other", Grant.of(Role.READER, RedisTables.of(5)), Grant.of(Role.WRITER, RedisTables.of(5)));
        add("reader", READER);
        add("writer", WRITER);
        add("both", READER, WRITER);
        add("auditor", Grant.of(Role.AUDITOR));
    }

    @AfterAll
    void stop() throws IOException {
        trail.setAdditive(true);
        trail.detachAppender(lines);
        reads.close();
        server.close();
    }

    private String asAdmin(String method, String path, String json) throws IOException {
        return server.http(
                method,
                "/api/v1/auth/" + path,
                json.replace('\'', '"'),
                "Authorization",
                "Bearer " + tokens.get("admin"));
    }

    private static String field(String name, String json) {
        return json.replaceAll("(?s).*?\"" + name + "\":\"([^\"]+).*", "$1");
    }

    private void add(String name, Grant... grants) throws IOException {
        String id = field("id", asAdmin("POST", "principals", "{'name':'" + name + "'}"));
        for (Grant grant : grants) {
            String table = grant.table() == null ? "" : ",'table':'" + grant.table() + "'";
            asAdmin("POST", "principals/" + id + "/grants", "{'role':'" + grant.role() + "'" + table + "}");
        }
        ids.put(name, id);
        tokens.put(name, field("token", asAdmin("POST", "tokens", "{'principal':'" + id + "'}")));
    }

    private RespClient connect(String caller) throws IOException {
        RespClient client = server.connect();
        if (!caller.equals("nobody")) {
            assertEquals("+OK", client.ask("AUTH", tokens.get(caller)));
        }
        return client;
    }

    private static Stream<String> commands(Need need) {
        return Stream.of(COMMANDS.get(need).split(", "));
    }

    private static boolean isRefusal(String reply) {
        return reply.contains("NOPERM") || reply.contains("NOAUTH");
    }

    @Test
    void everyCommandIsInTheTable() throws IOException {
        try (RespClient client = connect("admin")) {
            assertEquals(
                    Pattern.compile("\\[\"([a-z.]+)\", :")
                            .matcher(client.say("COMMAND"))
                            .results()
                            .map(name -> name.group(1))
                            .sorted()
                            .toList(),
                    Stream.of(Need.values())
                            .flatMap(RedisRightsTest::commands)
                            .map(command -> command.split(" ")[0])
                            .distinct()
                            .sorted()
                            .toList());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"nobody", "removed", "none", "other", "reader", "writer", "both", "auditor", "admin"})
    void aCommandNeedsItsRightsAloneAndInATransaction(String caller) throws IOException {
        // A removed principal has logged in before, and each command is the first after its removal.
        boolean removed = caller.equals("removed");
        Map<String, RespClient> early = new HashMap<>();
        if (removed) {
            add(caller, READER, WRITER);
            for (String command :
                    Stream.of(Need.values()).flatMap(RedisRightsTest::commands).toList()) {
                early.put(command, connect(caller));
            }
            asAdmin("DELETE", "principals/" + ids.get(caller), "");
        }
        try (RespClient usual = server.connect()) {
            String login = removed || caller.equals("nobody") ? "reset" : "auth " + tokens.get(caller);
            for (Need need : Need.values()) {
                for (String command : commands(need).toList()) {
                    try (RespClient own =
                            removed ? early.get(command) : command.equals("quit") ? connect(caller) : null) {
                        usual.say("reset", login);
                        checkAlone(own == null ? usual : own, command, need.isMetBy(caller));
                    }
                    if (need != Need.NOTHING) {
                        usual.say("reset", login);
                        String reply = usual.say("multi", command, "exec");
                        boolean neverQueued = reply.contains("not allowed") && !isRefusal(reply);
                        assertTrue(neverQueued || isRefusal(reply) != need.isMetBy(caller), command + ": " + reply);
                    }
                }
            }
        }
    }

    @Test
    void aCommandThatShowsAValueIsInTheLogOfReads() throws IOException {
        try (RespClient client = connect("both")) {
            for (String command : Stream.of(Need.READ, Need.WRITE, Need.READ_AND_WRITE)
                    .flatMap(RedisRightsTest::commands)
                    .toList()) {
                for (String[] words : List.of(new String[] {command}, new String[] {"multi", command, "exec"})) {
                    client.say("reset", "auth " + tokens.get("both"), "mset k secret g secret");
                    reads.clear();
                    reads.checkAtLeastOnce(
                            command, client.say(words), command.startsWith("get") || command.startsWith("copy"));
                }
            }
            client.say("del k g");
        }
    }

    private void checkAlone(RespClient client, String command, boolean allowed) throws IOException {
        audit.clear();
        String reply = client.say(command);
        assertEquals(!allowed, isRefusal(reply), command + ": " + reply);
        String line = "refused .* method=" + command.split(" ", -1)[0] + " .*";
        assertEquals(!allowed, audit.stream().anyMatch(each -> each.matches(line)), command + ": " + audit);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "/grants?role=writer&table=redis", "/grants?role=reader&table=redis"})
    void aTransactionDoesNothingAfterARevocation(String withdrawn) throws IOException {
        String name = "queues" + withdrawn.length() + withdrawn.contains("writer");
        add(name, READER, WRITER);
        try (RespClient client = connect(name);
                RespClient admin = connect("admin")) {
            admin.say("HELLO 3", "SUBSCRIBE late");
            assertEquals("+OK +QUEUED +QUEUED", client.say("MULTI", "INCR late", "PUBLISH late text"));
            asAdmin("DELETE", "principals/" + ids.get(name) + withdrawn, "");
            String reply = client.say("EXEC");
            assertTrue(reply.startsWith("-EXECABORT") && isRefusal(reply), reply);
            assertEquals("nil", admin.say("GET late"));
        }
    }

    @ParameterizedTest
    @CsvSource({"SUBSCRIBE,''", "PSUBSCRIBE,/grants?role=reader&table=redis"})
    void aSubscriberGetsNothingAfterARevocation(String command, String withdrawn) throws IOException {
        add(command, READER);
        try (RespClient listener = connect(command);
                RespClient admin = connect("admin")) {
            listener.say(command + " news");
            admin.say("PUBLISH news public");
            assertTrue(listener.reply().endsWith("\"public\"]"));
            asAdmin("DELETE", "principals/" + ids.get(command) + withdrawn, "");
            admin.say("PUBLISH news private");
            assertTrue(isRefusal(listener.reply()));
            assertTrue(listener.isClosed());
        }
    }

    @Test
    void aRightForOneDatabaseReachesNoOther() throws IOException {
        try (RespClient other = connect("other");
                RespClient admin = connect("admin")) {
            assertEquals("+OK", admin.say("SET k 1"));
            assertEquals("+OK +OK", other.say("SELECT 5", "SET own 1"));
            for (String command :
                    List.of("PSUBSCRIBE *", "PUBLISH c m", "PUBSUB CHANNELS", "COPY own k DB 0 REPLACE")) {
                assertTrue(isRefusal(other.say(command)), command);
            }
            assertEquals("\"# Keyspace\r\ndb5:keys=1,expires=0,avg_ttl=0\r\n\"", other.say("INFO keyspace"));
            assertTrue(isRefusal(other.say("MULTI", "SELECT 0", "GET k", "EXEC")));
        }
    }

    @Test
    void aHistoryNamesItsAuthorsToThoseWhoMayKnow() throws IOException {
        try (RespClient writer = connect("writer");
                RespClient reader = connect("reader");
                RespClient admin = connect("admin")) {
            assertEquals("+OK", writer.say("SET signed 1"));
            String author = "\"author\", \"" + ids.get("writer") + "\", \"author_name\", ";
            assertTrue(admin.say("BLOCKDB.HISTORY signed").endsWith(author + "\"writer\"]]"));
            assertTrue(reader.say("BLOCKDB.HISTORY signed").endsWith(author + "nil]]"));
        }
    }
}
