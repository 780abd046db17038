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
 * Runs the commands of one client, in order, and holds what they leave behind.
 *
 * <p>Threading: the turns of the connection, or the thread that runs a command for it.
 */
final class RedisSession {
    private static final Logger LOG = LoggerFactory.getLogger(RedisSession.class);

    /** A larger command would hold up the other clients of a selector. */
    private static final int QUICK_BYTES = 64 << 10;

    /** Commands for a client that has not authenticated. */
    private static final Set<String> OPEN = Set.of("auth", "hello", "quit", "reset");

    /** Commands that {@code MULTI} does not put off. */
    private static final Set<String> NOT_QUEUED = Set.of("exec", "discard", "multi", "watch", "quit", "reset");

    /** Commands for a client that waits for messages in version 2 of the protocol. */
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
     * @param batcher commits plain writes
     * @param connection sends messages, and is closed when the client says so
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

    /** The number of the database in use. */
    int database() {
        return database;
    }

    void select(int number) {
        this.database = number;
    }

    /** The table that the next command uses. */
    TableName table() {
        return multi.isOpen() ? multi.table() : RedisTables.of(database);
    }

    /** Whether the client can only get messages, because it could not tell them from replies. */
    boolean onlyListens() {
        return reply.protocol() == 2 && subscriber.count() > 0;
    }

    /** Called when the client has sent more. */
    void received() {
        runner.received();
        client.renew();
    }

    /** Runs a command. The future completes when its reply is written; it never fails. */
    CompletableFuture<?> run(RedisRequest request) {
        if (request.name().equals("post") || request.name().equals("host:")) {
            // A web page can have a browser send commands to this port, hidden in the body of a request.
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
        if (call != null && isGathered(call)) {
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

    private boolean isGathered(RedisCall call) {
        try {
            return call.isBlind()
                    && call.command().fits(call.request())
                    && !multi.isOpen()
                    && !onlyListens()
                    && writes.add(call);
        } catch (IOException | RuntimeException e) {
            return false; // It is run alone, and gets its error after the replies before it.
        }
    }

    /** Queues or starts a command, unless the client may not send it now. */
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
                check(call);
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
     * Fails if the client lacks the rights for a command that is put off. The store checks them again when it is run.
     */
    private void check(RedisCall call) throws IOException {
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

    /** Discards a transaction because its {@code EXEC} is refused. */
    private CommandException aborted(Exception refusal) {
        multi.discard();
        String why = client.explain("exec", refusal);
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
            RedisCommand.Data watch = (keys, request, answer) -> {
                multi.watch(keys, request);
                answer.ok();
            };
            return runner.run(new RedisCall(command.withHandler(watch), call.request(), call.table()));
        }
        if (call.is("publish")) {
            // This member must know of every subscriber that has lost its right before.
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
                            check(call);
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
                                : Task.later(services.workers(), () -> runOthers(work));
                    });
                })
                .whenComplete((done, failure) -> multi.discard());
    }

    /** Runs the commands of a committed transaction that are not about keys, and puts their replies in their places. */
    private boolean runOthers(AtomicCommands work) {
        int[] places = Objects.requireNonNull(work.places());
        ChunkedBytes.Stream ofKeys = reply.cut(places[0]);
        Deadline deadline = services.deadline();
        for (int i = 0; i < places.length; i++) {
            RedisCall call = work.calls().get(i);
            RedisCommand.Control control = call.command().control();
            int begin = reply.size();
            try {
                if (control == null) {
                    reply.restore(ofKeys, i + 1 < places.length ? places[i + 1] - places[i] : ofKeys.available());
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

    /** Commits what is under way, so that its replies can be sent. */
    CompletableFuture<?> settle() {
        runner.readAgain();
        return writes.isEmpty() ? reads.settle() : writes.settle();
    }

    /**
     * Adds the messages that have arrived to the reply. The right to get them is checked after they were published. If
     * it is gone, the connection ends, and this returns false.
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

    /** Closes the connection when the replies are sent. */
    void quit() {
        connection.end();
    }

    /** As after connecting. It then holds no memory of the budget. */
    void reset() {
        subscriber.clear();
        client.logout();
        multi.discard();
        database = 0;
        reply.protocol(2);
    }
}
