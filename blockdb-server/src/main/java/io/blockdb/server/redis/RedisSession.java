package io.blockdb.server.redis;

import io.blockdb.base.TableName;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.Consistency;
import io.blockdb.service.Deadline;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches one Redis client's commands in order, and holds its session state: the selected database, the
 * {@code MULTI} queue and the subscriptions.
 *
 * <p>Threading: not thread-safe. Used by one thread at a time: the connection's {@link ConnectionExecutor}, or a pool
 * thread that runs a command while the connection is paused.
 */
final class RedisSession {
    private static final Logger LOG = LoggerFactory.getLogger(RedisSession.class);

    /**
     * The memory in bytes above which a control command runs on a worker thread, so that it does not delay the
     * selector's other clients.
     */
    private static final int QUICK_BYTES = 64 << 10;

    /** The commands that a client may send before it has authenticated. */
    private static final Set<String> OPEN = Set.of("auth", "hello", "quit", "reset");

    /** The commands that run at once inside a {@code MULTI} block, instead of being queued. */
    private static final Set<String> NOT_QUEUED = Set.of("exec", "discard", "multi", "watch", "quit", "reset");

    /** The commands that a RESP2 client may send while it has subscriptions. */
    private static final Set<String> WITH_SUBSCRIPTIONS =
            Set.of("subscribe", "psubscribe", "unsubscribe", "punsubscribe", "ping", "quit", "reset");

    private final RedisConnection connection;
    private final RedisServices services;
    private final RedisClientState client;
    private final RedisReply reply;
    private final ConnectionExecutor executor;
    private final RedisCommandRunner runner;
    private final PipelinedWrites writes;
    private final PipelinedReads reads;
    private final MultiState multi;
    private final Subscriber subscriber;
    private int database;

    /**
     * Creates the session of a new connection.
     *
     * @param batcher merges the blind writes of all clients on the same selector
     * @param connection the connection that delivers pub/sub messages, and that {@code QUIT} closes
     */
    RedisSession(
            RedisServices services,
            RedisClientState client,
            RedisReply reply,
            ConnectionExecutor executor,
            RedisWriteBatcher batcher,
            RedisConnection connection) {
        this.connection = connection;
        this.services = services;
        this.client = client;
        this.reply = reply;
        this.executor = executor;
        this.runner = new RedisCommandRunner(services, client, reply, executor);
        this.writes = new PipelinedWrites(services.tables(), client, batcher, runner, reply, executor);
        this.reads = new PipelinedReads(
                services.gate().reads(), client, reply, task -> batcher.afterRound(() -> executor.executeHere(task)));
        this.multi = new MultiState(services);
        this.subscriber = new Subscriber(services, connection);
    }

    RedisServices services() {
        return services;
    }

    RedisClientState client() {
        return client;
    }

    MultiState multi() {
        return multi;
    }

    Subscriber subscriber() {
        return subscriber;
    }

    /** Returns the number of the database that {@code SELECT} has chosen. */
    int database() {
        return database;
    }

    void select(int number) {
        this.database = number;
    }

    /** Returns the table for the next command. Within {@code MULTI}, it reflects any queued {@code SELECT}. */
    TableName table() {
        return multi.isOpen() ? multi.table() : RedisTables.of(database);
    }

    /**
     * Returns whether the client is in RESP2's subscriber mode. Most commands are rejected in that mode, because their
     * replies could not be distinguished from pub/sub messages.
     */
    boolean onlyListens() {
        return reply.protocol() == 2 && subscriber.count() > 0;
    }

    /**
     * Notes that new input has arrived: checks the client's credentials again, and makes the next read linearisable.
     */
    void received() {
        runner.received();
        client.renew();
    }

    /**
     * Runs a command. The future completes when the reply is in the reply buffer. It never fails, because failures
     * become error replies.
     */
    @SuppressWarnings("ReferenceEquality") // DONE is a sentinel.
    CompletableFuture<?> run(RedisRequest request) {
        if (request.name().equals("post") || request.name().equals("host:")) {
            // Guard against cross-protocol attacks: a web page can make a browser send commands to this port in an HTTP
            // body.
            LOG.warn("Connection of {} closed: it sends HTTP to the port for Redis", client.address());
            quit();
            return RedisCommandRunner.DONE;
        }
        RedisCommand command = services.commands().get(request.name());
        boolean onlyReads =
                command != null && command.kind() == RedisCommand.Kind.READ && command.isData() && !multi.isOpen();
        if (!onlyReads) {
            reads.flush();
            runner.readAgain();
        }
        RedisCall call = command == null ? null : new RedisCall(command, request, table());
        if (call != null && tryPipelineWrite(call)) {
            return RedisCommandRunner.DONE;
        }
        if (!writes.isEmpty()) {
            return writes.settle().thenComposeAsync(settled -> run(request).thenApply(done -> true), executor);
        }
        if (!deliver()) {
            return RedisCommandRunner.DONE;
        }
        if (onlyReads) {
            reads.add(request);
        }
        int begin = reply.size();
        CompletableFuture<?> running;
        try {
            running = admit(call, request);
        } catch (IOException | RuntimeException e) {
            running = CompletableFuture.failedFuture(e);
        }
        return running == RedisCommandRunner.DONE
                ? running
                : running.handle((done, failure) -> {
                    if (failure != null) {
                        reply.truncate(begin);
                        reply.error(client.explain(request.name(), failure));
                    }
                    return true;
                });
    }

    private boolean tryPipelineWrite(RedisCall call) {
        try {
            return call.isBlind()
                    && call.command().fits(call.request())
                    && !multi.isOpen()
                    && !onlyListens()
                    && writes.add(call);
        } catch (IOException | RuntimeException e) {
            return false; // The command then runs on its own, and reports its error in order.
        }
    }

    /**
     * Checks that the client may send the command now, and then queues it for {@code EXEC} or starts it. A null
     * {@code call} is an unknown command.
     */
    private CompletableFuture<?> admit(@Nullable RedisCall call, RedisRequest request) throws IOException {
        try {
            if (call == null) {
                throw unknown(request);
            }
            String name = call.command().name();
            if (!call.command().fits(request)) {
                throw RedisCommand.wrongNumber(name);
            }
            if (!client.isAdmitted() && !OPEN.contains(name)) {
                client.requireLogin();
            }
            if (onlyListens() && !WITH_SUBSCRIPTIONS.contains(name)) {
                throw new CommandException("ERR Can't execute '" + name + "': only (P|S)SUBSCRIBE / "
                        + "(P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
            }
            if (multi.isOpen() && !NOT_QUEUED.contains(name)) {
                checkPermissions(call);
                multi.add(call);
                reply.status("QUEUED");
                return RedisCommandRunner.DONE;
            }
        } catch (IOException | RuntimeException e) {
            multi.markDirty();
            if (request.name().equals("exec")) {
                throw aborted(e);
            }
            throw e;
        }
        return start(call);
    }

    /**
     * Throws if the client lacks the permissions for a command of a transaction. The store checks them again when the
     * command runs.
     */
    private void checkPermissions(RedisCall call) throws IOException {
        if (call.is("publish")) {
            client.store().check(PubSubChannels.TABLE, true);
        }
        if (call.writes()) {
            client.store().check(call.target(), true);
        }
        if (call.command().isData() && !call.isBlind()) {
            client.store().check(call.table(), false);
        }
    }

    /** Discards the transaction whose {@code EXEC} was rejected, and returns the {@code EXECABORT} error for it. */
    private CommandException aborted(Exception cause) {
        multi.discard();
        String why = client.explain("exec", cause);
        return new CommandException(
                "EXECABORT Transaction discarded because of: " + (why.startsWith("ERR ") ? why.substring(4) : why));
    }

    private static CommandException unknown(RedisRequest request) {
        StringBuilder text =
                new StringBuilder("ERR unknown command '" + request.shown(0) + "', with args beginning with: ");
        for (int i = 1; i < request.size() && text.length() < 128; i++) {
            text.append('\'').append(request.shown(i)).append("' ");
        }
        return new CommandException(text.toString());
    }

    private CompletableFuture<?> start(RedisCall call) throws IOException {
        RedisCommand command = call.command();
        if (command.isData()) {
            return runner.run(call);
        }
        if (call.is("exec")) {
            return execute();
        }
        if (call.is("watch") && !multi.isOpen()) {
            RedisCommand.Data watch = (keys, request, out) -> {
                multi.watch(keys, request);
                out.ok();
            };
            return runner.run(new RedisCall(command.withHandler(watch), call.request(), call.table()));
        }
        if (call.is("publish")) {
            // Catch up with the leader first, so that a subscriber whose permission has been revoked does not get the
            // message.
            CompletableFuture<?> current = client.guard().confirm(Consistency.LINEARIZABLE, 0);
            return Task.after(current, executor, () -> control(call));
        }
        return control(call);
    }

    private CompletableFuture<Boolean> control(RedisCall call) {
        Task<Boolean> task = () -> {
            Objects.requireNonNull(call.command().control()).run(this, call.request(), reply);
            return true;
        };
        Executor threads = threadsFor(call);
        return threads == executor ? Task.now(task) : Task.later(threads, task);
    }

    private Executor threadsFor(RedisCall call) {
        RedisRequest request = call.request();
        if (call.is("pubsub") || (call.is("publish") && !services.channels().isQuick(request.at(1)))) {
            return services.scanners();
        }
        boolean slow = call.command().kind() == RedisCommand.Kind.SLOW || request.memory() > QUICK_BYTES;
        return slow ? services.workers() : executor;
    }

    private CompletableFuture<?> execute() {
        if (!multi.isOpen()) {
            throw new CommandException("ERR EXEC without MULTI");
        }
        int begin = reply.size();
        return Task.start(() -> {
                    AtomicCommands work = multi.close();
                    try {
                        for (RedisCall call : work.calls()) {
                            checkPermissions(call);
                        }
                    } catch (IOException | RuntimeException e) {
                        throw aborted(e);
                    }
                    return runner.run(work).thenCompose(done -> {
                        boolean complete = !reply.isArrayAt(begin)
                                || work.calls().stream()
                                        .allMatch(call -> call.command().isData());
                        return complete
                                ? CompletableFuture.completedFuture(true)
                                : Task.later(services.workers(), () -> runControlCommands(work));
                    });
                })
                .whenComplete((done, failure) -> multi.discard());
    }

    /**
     * Runs the control commands of a committed transaction, and merges their replies with those of the data commands,
     * in order.
     */
    private boolean runControlCommands(AtomicCommands work) {
        int[] offsets = Objects.requireNonNull(work.places());
        ChunkedBytes.Stream dataReplies = reply.cut(offsets[0]);
        Deadline deadline = services.deadline();
        for (int i = 0; i < offsets.length; i++) {
            RedisCall call = work.calls().get(i);
            RedisCommand.Control control = call.command().control();
            int begin = reply.size();
            try {
                if (control == null) {
                    reply.restore(
                            dataReplies,
                            i + 1 < offsets.length ? offsets[i + 1] - offsets[i] : dataReplies.available());
                } else {
                    deadline.run();
                    control.run(this, call.request(), reply);
                }
            } catch (IOException | RuntimeException e) {
                reply.truncate(begin);
                reply.error(client.explain(call.command().name(), e));
            }
        }
        return true;
    }

    /**
     * Commits pending pipelined writes, or logs pending reads. The future completes when the buffered replies may be
     * sent.
     */
    CompletableFuture<?> settle() {
        runner.readAgain();
        return writes.isEmpty() ? reads.settle() : writes.settle();
    }

    /**
     * Appends pending pub/sub messages to the reply buffer. The client's permission to receive them is checked now, and
     * so after their publication. If the check fails, this method appends an error, ends the connection and returns
     * false.
     */
    boolean deliver() {
        if (!subscriber.hasMessages()) {
            return true;
        }
        reads.flush();
        int begin = reply.size();
        try {
            subscriber.deliver(reply, () -> {
                client.renew();
                client.store().check(PubSubChannels.TABLE, false);
                return true;
            });
            return true;
        } catch (IOException | RuntimeException e) {
            subscriber.clear();
            reply.truncate(begin);
            reply.error(client.explain("subscribe", e));
            quit();
            return false;
        }
    }

    /** Closes the connection once the buffered replies are sent. */
    void quit() {
        connection.end();
    }

    /** Restores the state of a new connection, and releases the memory of its subscriptions, labels and transaction. */
    void reset() {
        subscriber.clear();
        client.logout();
        multi.discard();
        database = 0;
        reply.protocol(2);
    }
}
