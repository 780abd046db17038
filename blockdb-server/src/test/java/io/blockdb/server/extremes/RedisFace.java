package io.blockdb.server.extremes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.server.extremes.Extremes.Dimension;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.resps.CommandInfo;

/** The commands that {@code COMMAND} lists. */
final class RedisFace implements Face {
    private final int port;
    private final Map<String, CommandInfo> commands;

    RedisFace(int port) {
        this.port = port;
        try (Jedis redis = new Jedis("127.0.0.1", port, PATIENCE_MILLIS)) {
            this.commands = new TreeMap<>(redis.command());
        }
        commands.remove("clusterjoin"); // It calls another server.
    }

    @Override
    public List<String> operations() {
        return List.copyOf(commands.keySet());
    }

    /** A repeated command is a pipeline, and a deep one is in a transaction. */
    @Override
    public Callable<Outcome> request(String operation, Extremes extremes) {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        write(request, extremes.is(Dimension.DEEP) ? List.of("multi") : List.of("ping"));
        int times = extremes.is(Dimension.REPEATED) ? extremes.oneOf(List.of(3, 50)) : 1;
        for (int i = 0; i < times; i++) {
            write(request, words(operation, extremes, Extremes.BATCH_MAX / times));
        }
        write(request, extremes.is(Dimension.DEEP) ? List.of("exec") : List.of("ping"));
        write(request, List.of("quit"));
        return () -> send(request.toByteArray(), Face.isSlow(extremes));
    }

    private List<String> words(String name, Extremes extremes, int room) {
        List<String> words = new ArrayList<>(List.of(name));
        CommandInfo command = commands.get(name);
        boolean variable = command.getLastKey() < 0 || name.endsWith("subscribe");
        int step = (int) Math.max(1, command.getStep());
        int count = variable
                ? step * extremes.count(Math.min(room / 300, extremes.oneOf(List.of(40, 10_000))))
                : (int) Math.abs(command.getArity()) - 1;
        for (int i = 1; i <= count; i++) {
            boolean key = variable ? (i - 1) % step == 0 : i >= command.getFirstKey() && i <= command.getLastKey();
            if (name.matches("keys|psubscribe")) {
                words.add((extremes.is(Dimension.DEEP) ? "*x".repeat(100) : "")
                        + extremes.oneOf(List.of("*", "*" + extremes.fresh(200))));
            } else if (key || (name.equals("publish") && i == 1)) {
                words.add(extremes.key(room / count / 2));
            } else if (i + step > count && name.matches("m?set(nx)?|p?setex|setrange|getset|append|publish|echo")
                    || step > 1) {
                words.add(extremes.object(Math.min(Extremes.VALUE_MAX, room / count)));
            } else {
                words.add(name.matches("scan|select") ? "0" : extremes.oneOf(List.of("1", "3000000")));
            }
        }
        return words;
    }

    private static void write(ByteArrayOutputStream out, List<String> words) {
        out.writeBytes(("*" + words.size() + "\r\n").getBytes(UTF_8));
        for (String word : words) {
            byte[] bytes = word.getBytes(UTF_8);
            out.writeBytes(("$" + bytes.length + "\r\n").getBytes(UTF_8));
            out.writeBytes(bytes);
            out.writeBytes("\r\n".getBytes(UTF_8));
        }
    }

    /** It reads while it sends, because the server reads no more commands until it is rid of their replies. */
    private Outcome send(byte[] request, boolean slow) throws Exception {
        String replies;
        try (Socket socket = Face.send(port, new byte[0], false)) {
            CompletableFuture<Void> unused = CompletableFuture.runAsync(
                    () -> {
                        try {
                            socket.getOutputStream().write(request);
                        } catch (IOException refusedEarly) {
                            return; // The reader reports it.
                        }
                    },
                    task -> new Thread(task).start());
            Thread.sleep(slow ? 4 * PAUSE_MILLIS : 0);
            replies = new String(socket.getInputStream().readNBytes(2_000), UTF_8);
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketException e) {
            return new Outcome(Verdict.REFUSED, e.toString());
        }
        String error =
                replies.lines().filter(line -> line.startsWith("-")).findFirst().orElse("");
        Verdict verdict = error.isEmpty()
                ? Verdict.DONE
                : error.contains("internal")
                        ? Verdict.BROKEN
                        : error.matches(".*( later| now).*") ? Verdict.BUSY : Verdict.REFUSED;
        return new Outcome(verdict, error);
    }
}
