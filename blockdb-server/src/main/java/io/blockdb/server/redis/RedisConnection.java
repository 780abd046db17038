package io.blockdb.server.redis;

import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.service.MemoryBudget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection of one client. Reads commands, has them run in order, and sends the replies. While replies wait for
 * the client, no command is run. Its input is still read, because many clients send a whole pipeline before they read.
 *
 * <p>Threading: everything happens in {@link ConnectionExecutor}, mostly on the thread that noticed the input.
 */
final class RedisConnection extends AbstractConnection.NonBlocking {
    private static final Logger LOG = LoggerFactory.getLogger(RedisConnection.class);
    private static final int READ_AT_ONCE = 64 << 10;

    /** Replies are sent when they have this size, even if there are more commands. */
    private static final int SENT_AT = 64 << 10;

    /** They are also sent when their commands take this much memory. */
    private static final int COMMANDS_MAX = 4 << 20;

    /** Commands up to this many bytes are not counted: the number of connections limits them. */
    private static final int SMALL = 4 << 10;

    private static final ThreadLocal<byte[]> INPUT = ThreadLocal.withInitial(() -> new byte[READ_AT_ONCE]);

    private final RedisServices services;
    private final ConnectionExecutor executor;
    private final RedisRequestReader reader;
    private final RedisReply reply;
    private final RedisClientState client;
    private final RedisSession session;

    private final MemoryBudget.Account input;

    /** What was read while replies waited. */
    private final Deque<byte[]> backlog = new ArrayDeque<>(0);

    private long backlogBytes;

    /** Memory of the commands since the replies were sent last. */
    private long commandBytes;

    /** Whether a command is being run that has not ended. */
    private boolean busy;

    private boolean writing;
    /** Whether {@link #onFillable} will be called. */
    private boolean waiting;

    private boolean ending;
    /** The error that ends the connection, until it is written; null if there is none. */
    private @Nullable String lastWords;

    /** Whether the connection is closed. */
    private boolean gone;

    private Duration patience = Duration.ZERO;

    /**
     * @param batcher commits plain writes
     * @param answers runs what follows a commit or a message
     */
    RedisConnection(
            RedisServices services,
            EndPoint endPoint,
            RedisClientState client,
            RedisWriteBatcher batcher,
            Executor answers) {
        super(endPoint, services.workers());
        this.services = services;
        this.executor = new ConnectionExecutor(answers, this::close);
        this.client = client;
        this.reader = new RedisRequestReader(services.config().get(LimitSettings.BODY_SIZE));
        this.reply = new RedisReply(services.memory().forRequest());
        this.input = services.memory().forRequest();
        this.session = new RedisSession(services, client, reply, executor, batcher, this);
    }

    @Override
    public void onOpen() {
        super.onOpen();
        executor.executeHere(this::await);
    }

    @Override
    public void onFillable() {
        executor.executeHere(this::read);
    }

    @Override
    public void onFillInterestedFailed(Throwable cause) {
        close();
    }

    @Override
    public void onClose(@Nullable Throwable cause) {
        super.onClose(cause);
        executor.execute(this::forget);
    }

    private void forget() {
        gone = true;
        ending = true;
        if (!busy) {
            release();
        }
    }

    /** Gives back the memory of a connection that is gone. A command that is still being run uses it until it ends. */
    private void release() {
        reply.clear();
        session.reset();
        dropInput();
    }

    private void dropInput() {
        reader.clear();
        backlog.clear();
        backlogBytes = 0;
        input.close();
    }

    /** Ends the connection once the replies are sent. */
    void end() {
        ending = true;
    }

    /** Ends the connection after the current command, from any thread. */
    void endSoon() {
        executor.execute(() -> {
            ending = true;
            sendIfIdle();
        });
    }

    /** Sends the messages that have arrived, from any thread. */
    void sendSoon() {
        executor.execute(this::sendIfIdle);
    }

    private void sendIfIdle() {
        if (!busy && !writing && !gone) {
            send();
        }
    }

    /** Closes the connection at once, from any thread. */
    void drop(String why) {
        LOG.warn("Connection of {} closed: {}", client.address(), why);
        close();
    }

    /** Waits for the next command. */
    private void await() {
        ServerConfig config = services.config();
        if (reader.isWithin()) {
            setTimeout(config.get(LimitSettings.BODY_TIMEOUT));
        } else {
            setTimeout(client.isAdmitted() ? Duration.ZERO : config.get(LimitSettings.HEADER_TIMEOUT));
        }
        listen();
    }

    private void listen() {
        if (!waiting) {
            waiting = true;
            fillInterested();
        }
    }

    /** Sets how long the client may do nothing; zero: forever. */
    private void setTimeout(Duration time) {
        if (!time.equals(patience)) {
            patience = time;
            getEndPoint().setIdleTimeout(time.toMillis());
        }
    }

    private void read() {
        waiting = false;
        if (busy || (writing && !readsAhead())) {
            return; // The end of the write or of the command asks for input again.
        }
        byte[] received = INPUT.get();
        ByteBuffer empty = ByteBuffer.wrap(received);
        BufferUtil.clear(empty);
        int count;
        try {
            count = getEndPoint().fill(empty);
        } catch (IOException e) {
            close();
            return;
        }
        if (count >= 0 && writing) {
            backlog.add(Arrays.copyOf(received, count));
            backlogBytes += count + RedisRequest.WORD_OVERHEAD;
            count();
            listen();
        } else if (count >= 0) {
            session.received();
            reader.add(received, count);
            work();
        } else if (!writing) {
            close();
        }
    }

    /** Pipelines that wait leave half of the memory to others. Beyond that, a client must read before it sends more. */
    private boolean readsAhead() {
        return !ending
                && client.isAdmitted()
                && services.memory().taken() < services.memory().max() / 2;
    }

    /** The next command; null if there is none, or if the replies should be sent first. */
    private @Nullable RedisRequest next() throws ProtocolException {
        if (reply.size() >= SENT_AT || commandBytes >= COMMANDS_MAX) {
            return null;
        }
        reader.limitToEarly(!client.isAdmitted());
        RedisRequest request;
        while ((request = reader.next()) == null && !backlog.isEmpty()) {
            byte[] part = backlog.remove();
            backlogBytes -= part.length + RedisRequest.WORD_OVERHEAD;
            session.received();
            reader.add(part, part.length);
        }
        return request;
    }

    /** Runs commands until there are no more, or one takes longer. */
    private void work() {
        busy = false;
        if (gone) {
            release();
            return;
        }
        while (!ending) {
            RedisRequest request;
            try {
                request = next();
            } catch (ProtocolException e) {
                lastWords = e.getMessage();
                ending = true;
                break;
            }
            CompletableFuture<?> done;
            if (request == null) {
                done = session.settle();
            } else {
                services.received().increment();
                commandBytes += request.memory();
                done = session.run(request);
            }
            if (!done.isDone()) {
                pause(done);
                return;
            }
            if (request == null && !send()) {
                return;
            }
        }
        CompletableFuture<?> settled = session.settle();
        if (settled.isDone()) {
            send();
        } else {
            pause(settled);
        }
    }

    private void pause(CompletableFuture<?> until) {
        busy = true;
        count();
        if (patience.isZero()) {
            // Most clients send nothing until they have the reply. Staying in the selector saves two system calls.
            // With a timeout, listening would end the connection during a slow command.
            listen();
        }
        CompletableFuture<?> unused = until.whenComplete((done, failure) -> executor.executeHere(this::work));
    }

    /** Sends the replies. Returns whether there may be more commands to run now. */
    private boolean send() {
        boolean more = reply.size() >= SENT_AT || commandBytes >= COMMANDS_MAX;
        commandBytes = 0;
        if (!ending && session.deliver()) {
            count();
        }
        if (lastWords != null) {
            reply.error(lastWords);
            lastWords = null;
        }
        if (reply.size() > 0) {
            ByteBuffer[] output = reply.buffers();
            try {
                if (!getEndPoint().flush(output)) {
                    writing = true;
                    reader.keep();
                    setTimeout(services.config().get(LimitSettings.IDLE_TIMEOUT));
                    getEndPoint().write(Callback.from(this::sentLater, failure -> close()), output);
                    listen();
                    return false;
                }
            } catch (IOException e) {
                close();
                return false;
            }
            reply.clear();
        }
        if (ending) {
            close();
        } else if (!more) {
            await();
        }
        return more && !ending;
    }

    private void sentLater() {
        executor.execute(() -> {
            writing = false;
            setTimeout(Duration.ZERO);
            reply.clear();
            work();
        });
    }

    /** Counts the memory of the input that is kept. If there is not enough, the connection ends with an error. */
    private void count() {
        reader.keep();
        long held = reader.held() + backlogBytes + commandBytes;
        long more = (held > SMALL ? held : 0) - input.held();
        if (more < 0) {
            input.give(-more);
        } else if (more > 0 && !input.tryTake(more)) {
            LOG.warn("Connection of {} closed: the server has no memory left for its commands", client.address());
            lastWords = "ERR the server has no memory left for further commands, and closes this connection:"
                    + " send them again later";
            ending = true;
            dropInput();
        }
    }
}
