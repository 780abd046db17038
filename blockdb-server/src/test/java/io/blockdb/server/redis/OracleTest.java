package io.blockdb.server.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.testing.Ports;
import io.blockdb.testing.Program;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the same random commands to a real Redis, which this test starts on a loopback port, and compares the replies.
 * {@code -Dblockdb.seed} repeats a run.
 */
@Tag("gate")
class OracleTest {
    private static final int ROUNDS = Integer.getInteger("blockdb.redis.rounds", 1_500);
    private static final List<String> KEYS = List.of("a", "b", "c", "key:1", "key:2", "[x]", "n", "m");
    private static final List<String> VALUES = List.of(
            "", "0", "1", "-5", "007", " 1", "hello", "9223372036854775807", "-9223372036854775808", "\0\r\n\u00ff");
    private static final List<String> NUMBERS =
            List.of("1", "-1", "0", "10", "100", "5000", "x", "", "9223372036854775807", "-9223372036854775808", "+1");
    private static final List<String> PLACES = List.of("0", "1", "3", "30", "-1", "-2", "-30", "x");
    private static final List<String> PATTERNS = List.of(
            "*",
            "key:*",
            "key:?",
            "[a-c]",
            "[^a-c]*",
            "\\[x\\]",
            "?",
            "a*b",
            "key:[12",
            "*1",
            "",
            "**e*:[2-1]",
            "[^]",
            "[\\[]*",
            "k\\ey*");

    private static final Pattern TIME = Pattern.compile("(?<=:)[0-9]{6,13}\\b");

    @TempDir
    private Path temp;

    private Random random;
    private boolean queueing;
    private int conditionalExpiries;

    @Test
    void answersAsRedisDoes() throws Exception {
        compare(Map.of());
    }

    @Test
    @Tag("full")
    void answersAsRedisDoesWithShards() throws Exception {
        compare(RedisFixture.threeShards());
    }

    private void compare(Map<String, String> settings) throws Exception {
        long seed = Seed.value();
        random = new Random(seed);
        int port = Ports.reserve();
        Process redis = new ProcessBuilder(
                        Program.REDIS_SERVER.require(),
                        "--port",
                        "" + port,
                        "--bind",
                        "127.0.0.1",
                        "--save",
                        "",
                        "--dir",
                        temp.toString())
                .redirectErrorStream(true)
                .redirectOutput(temp.resolve("redis.log").toFile())
                .start();
        try (RedisFixture server = RedisFixture.start(temp.resolve("data"), settings);
                RespClient ours = server.connect();
                RespClient theirs = connect(port, redis)) {
            List<String> before = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                String[] command = command();
                if (command[0].equals("WATCH")
                        && !queueing
                        && theirs.ask("EXISTS", command[1]).equals(":0")) {
                    // For BlockDB, a key that was created and deleted meanwhile has not changed.
                    command = new String[] {"EXISTS", command[1]};
                }
                queueing = command[0].equals("MULTI") || (queueing && !command[0].matches("EXEC|DISCARD"));
                before.add(Arrays.toString(command));
                String context = "-Dblockdb.seed=" + seed + ", round " + round + ", after "
                        + before.subList(Math.max(0, before.size() - 12), before.size());
                assertEquals(comparable(command, theirs.ask(command)), comparable(command, ours.ask(command)), context);
            }
        } finally {
            redis.destroy();
            if (!redis.waitFor(10, TimeUnit.SECONDS)) {
                redis.destroyForcibly();
            }
        }
    }

    private RespClient connect(int port, Process redis) throws IOException, InterruptedException {
        while (true) {
            try {
                return RespClient.connect(port);
            } catch (ConnectException e) {
                if (redis.waitFor(20, TimeUnit.MILLISECONDS)) {
                    throw new IOException("redis-server has ended: " + Files.readString(temp.resolve("redis.log")), e);
                }
            }
        }
    }

    /** Redis lists keys in any order, and time passes between both calls. */
    private static String comparable(String[] command, String reply) {
        if (command[0].equals("KEYS") && reply.startsWith("[")) {
            char[] characters = reply.replaceAll("[\\[\\], ]", "").toCharArray();
            Arrays.sort(characters);
            return new String(characters);
        }
        return TIME.matcher(reply).replaceAll(time -> "%.1e".formatted(Double.parseDouble(time.group())));
    }

    private <T> T any(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }

    private String key() {
        return any(KEYS);
    }

    private String[] command() {
        List<String> words = new ArrayList<>();
        switch (random.nextInt(42)) {
            case 0, 1, 2, 3 -> {
                words.addAll(List.of("SET", key(), any(VALUES)));
                for (int i = random.nextInt(4); i > 0; i--) {
                    String option = any(List.of("NX", "xx", "GET", "KEEPTTL", "EX", "px", "EXAT", "PXAT", "BAD"));
                    words.add(option);
                    if (option.length() == 4 || "EX px".contains(option)) {
                        words.add(
                                option.equals("EXAT")
                                        ? "4000000000"
                                        : option.equals("PXAT") ? "4000000000000" : seconds());
                    }
                }
            }
            case 4, 5 -> words.addAll(List.of("GET", key()));
            case 6 -> words.addAll(List.of("GETDEL", key()));
            case 7 -> words.addAll(List.of("MGET", key(), key(), key()));
            case 8 -> words.addAll(List.of("MSET", key(), any(VALUES), key(), any(VALUES)));
            case 9 -> words.addAll(List.of("DEL", key(), key()));
            case 10 -> words.addAll(List.of("EXISTS", key(), key()));
            case 11 -> words.addAll(List.of(any(List.of("EXPIRE", "PEXPIRE")), key(), seconds()));
            case 12 ->
                words.addAll(List.of(
                        "EXPIRE",
                        key(),
                        otherSeconds(),
                        any(List.of("NX", "XX", "GT", "LT", "bad")),
                        any(List.of("NX", "XX", "GT"))));
            case 13 -> words.addAll(List.of("EXPIRE", key(), otherSeconds(), any(List.of("NX", "XX", "GT", "LT"))));
            case 14, 15 -> words.addAll(List.of(any(List.of("TTL", "PTTL")), key()));
            case 16 -> words.addAll(List.of("PERSIST", key()));
            case 17, 18 -> words.addAll(List.of(any(List.of("INCR", "DECR")), key()));
            case 19, 20 -> words.addAll(List.of(any(List.of("INCRBY", "DECRBY")), key(), any(NUMBERS)));
            case 21 -> words.addAll(List.of("APPEND", key(), any(VALUES)));
            case 22 -> words.addAll(List.of("STRLEN", key()));
            case 23 -> words.addAll(List.of("TYPE", key()));
            // In a transaction, the order of the keys would be hidden in the reply to EXEC.
            case 24 -> words.addAll(queueing ? List.of("DBSIZE") : List.of("KEYS", any(PATTERNS)));
            case 25 -> words.add("DBSIZE");
            case 26 -> words.addAll(List.of("SELECT", any(List.of("0", "0", "1", "15", "16", "-1", "x"))));
            case 27 -> words.addAll(List.of("WATCH", key()));
            case 28 -> words.add(any(List.of("MULTI", "MULTI", "DISCARD", "UNWATCH")));
            case 29 -> words.add("EXEC");
            case 30 -> words.addAll(List.of(any(List.of("ECHO", "PING", "SETNX", "GETSET", "nothing", "SETEX")), "x"));
            case 31 -> words.addAll(List.of("GETRANGE", key(), any(PLACES), any(PLACES)));
            case 32 -> words.addAll(List.of("SETRANGE", key(), any(PLACES), any(VALUES)));
            case 33 -> words.addAll(List.of("MSETNX", key(), any(VALUES), key(), any(VALUES)));
            case 34 -> words.addAll(List.of(any(List.of("RENAME", "RENAMENX", "COPY")), key(), key()));
            case 35 ->
                words.addAll(List.of(
                        "COPY",
                        key(),
                        key(),
                        any(List.of("DB", "db", "REPLACE")),
                        any(List.of("0", "1", "16", "x", "REPLACE"))));
            case 36 -> words.addAll(List.of("GETEX", key(), any(List.of("EX", "px", "NX", "PERSIST")), seconds()));
            case 37 -> words.addAll(List.of("GETEX", key(), any(List.of("PERSIST", "KEEPTTL", "EX"))));
            case 38 -> words.addAll(List.of(any(List.of("EXPIRETIME", "PEXPIRETIME", "GETEX")), key()));
            // Binary fractions, because Redis rounds others. No other command changes this key.
            case 39 ->
                words.addAll(List.of(
                        "INCRBYFLOAT",
                        "sum",
                        any(List.of("0.5", "-1.25", "3e2", "+7.", "inf", "nan", " 1", "", "1x"))));
            default ->
                words.addAll(any(List.of(
                        List.of("GET"),
                        List.of("SET", "a"),
                        List.of("MSET", "a", "1", "b"),
                        List.of("PING"),
                        List.of("SCAN", "x"),
                        List.of("SCAN", "0", "COUNT", "0"),
                        List.of("EXEC", "x"),
                        List.of("nothing"))));
        }
        return words.toArray(String[]::new);
    }

    /** A lifetime that does not end while the test runs, or one that is refused, or one that is over. */
    private String seconds() {
        // Even as milliseconds, these leave so many seconds that comparable() rounds them.
        return any(List.of("1000000000", "2000000000", "3000000000", "0", "-1", "x", "", "9223372036854775807"));
    }

    /** Seconds that no key has yet: whether equal ones are later depends on the millisecond. */
    private String otherSeconds() {
        conditionalExpiries++;
        return any(List.of(String.valueOf(1_100_000 + 5 * conditionalExpiries), "0", "-1", "x"));
    }
}
