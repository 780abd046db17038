package io.blockdb.server.disclosure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.blockdb.server.disclosure.Faces.Reply;
import io.blockdb.server.redis.RespClient;
import io.blockdb.server.security.SecurityLog;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Calls every operation of HTTP, gRPC and the Redis protocol as each {@link User}, and searches the answers for each {@link Secret}.
 * The calls are in {@code requests.txt}. An operation without a call fails the test.
 */
@Timeout(600)
@Tag("gate")
class DisclosureTest {
    private final Logger trail = (Logger) LoggerFactory.getLogger(SecurityLog.LOGGER);
    private final Level usualLevel = trail.getLevel();
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<User, Set<Secret>> seen = new EnumMap<>(User.class);
    private final List<String> faults = new ArrayList<>();
    private List<User> users = List.of(User.values());
    private boolean openReads;
    private PlantedDatabase database;

    /** One call, with the secrets that the caller has learned. What it has sent itself does not count. */
    private record Call(User user, String request, Reply reply, Set<Secret> learned) {
        @Override
        public String toString() {
            return "%s: %s -> %.400s".formatted(user, request, reply.bytes().replaceAll("\\P{Print}", " "));
        }
    }

    @BeforeEach
    void recordTheAuditTrail(@TempDir Path directory) {
        database = new PlantedDatabase(directory);
        logged.start();
        trail.setLevel(Level.INFO);
        trail.setAdditive(false);
        trail.addAppender(logged);
    }

    @AfterEach
    void stop() throws Exception {
        threads.shutdownNow();
        trail.detachAppender(logged);
        trail.setAdditive(true);
        trail.setLevel(usualLevel);
        database.stop();
    }

    @Test
    void alone() throws Exception {
        database.start(1, 1, Map.of());
        checkEverything();
    }

    @Test
    void withShards() throws Exception {
        database.start(2, 1, Map.of());
        checkEverything();
    }

    @Test
    @Tag("full")
    void throughAMemberThatLacksAShard() throws Exception {
        database.start(2, 4, Map.of());
        checkEverything();
    }

    @Test
    @Tag("full")
    void whereReadsNeedNoLogin() throws Exception {
        openReads = true;
        users = List.of(User.ANONYMOUS, User.ADMIN);
        database.start(1, 1, Map.of("auth.require_auth_for_reads", "false"));
        checkEverything();
    }

    @Test
    void theSearchSeesThroughEncodings() throws IOException {
        for (String before : List.of("", "a", "ab", "abc")) {
            ByteArrayOutputStream zipped = new ByteArrayOutputStream();
            try (OutputStream out = new GZIPOutputStream(zipped)) {
                out.write(Base64.getEncoder().encode((before + Secret.KEY.marker()).getBytes(UTF_8)));
            }
            assertEquals(
                    Set.of(Secret.KEY),
                    database.markers.in(before + HexFormat.of().formatHex(zipped.toByteArray())));
            assertEquals(
                    Set.of(Secret.KEY),
                    database.markers.in(before + Base64.getUrlEncoder().encodeToString(zipped.toByteArray())));
        }
    }

    private boolean maySee(User user, Secret secret) {
        return secret.isFor(openReads && user == User.ANONYMOUS ? User.READER : user);
    }

    private void checkEverything() throws Exception {
        checkGuesses();
        checkMessages();
        Set<String> uncovered = database.faces().operations(database.token(User.ADMIN));
        for (String line : Files.readAllLines(
                Path.of(DisclosureTest.class.getResource("requests.txt").toURI()))) {
            if (!line.isEmpty() && !line.startsWith("#")) {
                String[] parts = line.split(" => ", 2);
                checkAnswers(callAsEachUser(parts[0]), parts.length > 1 ? parts[1] : "");
                uncovered.remove(database.faces().operationOf(parts[0]));
            }
        }
        uncovered.forEach(operation -> faults.add("add a call of " + operation + " to requests.txt"));
        seen.forEach((user, secrets) -> Stream.of(Secret.values())
                .filter(secret -> maySee(user, secret) && !secrets.contains(secret))
                .forEach(secret -> faults.add(user + " may see " + secret + ", but no answer has it")));
        checkAuditTrail();
        assertTrue(faults.isEmpty(), () -> String.join("\n", faults));
    }

    private List<Call> callAsEachUser(String line) throws Exception {
        // Each feed waits for a heartbeat, so they run at the same time.
        Executor executor = line.matches("(GET \\S*/(watch|subscribe)|GRPC Watch).*") ? threads : Runnable::run;
        List<Callable<Call>> started = new ArrayList<>();
        for (String request : database.expand(line)) {
            for (User user : users) {
                FutureTask<Reply> reply = new FutureTask<>(() -> database.send(user, request));
                executor.execute(reply);
                started.add(() -> search(user, request, reply.get()));
            }
        }
        List<Call> calls = new ArrayList<>();
        for (Callable<Call> each : started) {
            calls.add(each.call());
        }
        return calls;
    }

    private Call search(User user, String request, Reply reply) {
        Set<Secret> learned = database.markers.in(reply.bytes());
        learned.removeAll(database.markers.in(request.replace("\\x", "")));
        Call call = new Call(user, request, reply, learned);
        learned.stream()
                .filter(secret -> !maySee(user, secret))
                .forEach(secret -> faults.add(secret + " leaks to " + call));
        seen.computeIfAbsent(user, first -> EnumSet.noneOf(Secret.class)).addAll(learned);
        return call;
    }

    /** A malformed request finds no leak. So it must work for the admin, and for each user whom the server lets in. */
    private void checkAnswers(List<Call> calls, String expected) {
        List<Call> ofAdmin =
                calls.stream().filter(call -> call.user == User.ADMIN).toList();
        if (expected.startsWith("/")) {
            Pattern refusal = Pattern.compile(expected.substring(1, expected.length() - 1));
            ofAdmin.stream()
                    .filter(call -> !refusal.matcher(call.reply.bytes()).find())
                    .forEach(call -> faults.add("expected " + expected + " for " + call));
            return;
        }
        Map<String, Call> working = ofAdmin.stream()
                .filter(call -> call.reply.succeeded())
                .collect(Collectors.toMap(Call::request, call -> call));
        if (working.isEmpty()) {
            faults.add("the request fails for " + ofAdmin.get(0));
        }
        List<Secret> secrets = expected.isEmpty()
                ? List.of()
                : Stream.of(expected.split(" ")).map(Secret::valueOf).toList();
        secrets.stream()
                .filter(secret -> ofAdmin.stream().noneMatch(call -> call.learned.contains(secret)))
                .forEach(secret -> faults.add(secret + " is missing for " + ofAdmin.get(0)));
        for (Call call : calls) {
            Call admin = working.get(call.request);
            if (admin != null && call.reply.succeeded()) {
                secrets.stream()
                        .filter(secret -> maySee(call.user, secret)
                                && admin.learned.contains(secret)
                                && !call.learned.contains(secret))
                        .forEach(secret -> faults.add(secret + " is missing for " + call));
            } else if (admin != null && !call.reply.forbidden()) {
                faults.add("the request fails for " + call);
            }
        }
    }

    /** A filter must not confirm a guess. It has done so if it lets a planted key pass. */
    private void checkGuesses() throws Exception {
        for (String route : List.of("activity?", "activity?table=redis&", "diff?table=redis&", "find?table=redis&")) {
            String get = "GET /api/v1/" + route + "keys_only=true&";
            checkGuess(get + "where=text=%22$VALUE%22", user -> maySee(user, Secret.VALUE));
            checkGuess(get + "where=text=%22$ERASED_VALUE%22", user -> false);
            checkGuess(get + "where=reason=%22$ERASURE_REASON%22", user -> false);
            if (!route.startsWith("find")) {
                checkGuess(get + "author=$AUTHOR_NAME", user -> maySee(user, Secret.AUTHOR_NAME));
            }
        }
    }

    private void checkGuess(String line, Predicate<User> mayKnow) throws Exception {
        List<Call> calls = callAsEachUser(line);
        checkAnswers(calls, "/^200/");
        for (Call call : calls) {
            // The gaps name a key that the filter could not compare, whatever the guess is.
            boolean confirmed =
                    call.reply.bytes().replaceAll("\"gaps\":\\[.*?]", "").contains(Secret.KEY.marker());
            if (confirmed != mayKnow.test(call.user)) {
                faults.add("the guess is " + (confirmed ? "" : "not ") + "confirmed for " + call);
            }
        }
    }

    private void checkMessages() throws Exception {
        for (String command : List.of("subscribe news", "psubscribe n*")) {
            for (User user : users) {
                try (RespClient client = database.faces().connect(database.token(user))) {
                    boolean refused = client.say(command).startsWith("-");
                    assertTrue(database.send(User.ADMIN, "REDIS publish news " + Secret.MESSAGE.marker())
                            .succeeded());
                    String next = refused ? client.say("ping") : client.reply();
                    assertEquals(
                            maySee(user, Secret.MESSAGE),
                            next.contains(Secret.MESSAGE.marker()),
                            user + ": " + command);
                }
            }
        }
    }

    /** The trail and the log of reads name keys, and nothing else that is protected. */
    private void checkAuditTrail() {
        Set<Secret> all = EnumSet.noneOf(Secret.class);
        synchronized (logged) {
            logged.list.forEach(line -> all.addAll(database.markers.in(line.getFormattedMessage())));
        }
        all.removeAll(Set.of(Secret.KEY, Secret.INDEX, Secret.END_USER)); // Keys of system tables have the last two.
        if (!all.equals(Set.of(Secret.LOGGED_READ))) {
            faults.add("the audit trail should have only LOGGED_READ, but has " + all);
        }
    }
}
