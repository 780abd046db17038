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
 * The network connection of one Redis client. It parses commands, passes them to the {@link RedisSession} in order, and
 * sends the replies. While a write to the client is blocked, no command runs (backpressure). Input is still buffered
 * then, because many clients send a whole pipeline before they read.
 *
 * <p>Threading: all state is confined to the {@link ConnectionExecutor}, which mostly runs on the selector thread.
 */
final class RedisConnection extends AbstractConnection.NonBlocking {
    private static final Logger LOG = LoggerFactory.getLogger(RedisConnection.class);
    private static final int READ_AT_ONCE = 64 << 10;

    /** The size in bytes at which buffered replies are sent, even if more commands are waiting. */
    private static final int SEND_THRESHOLD_BYTES = 64 << 10;

    /**
     * The total memory of the commands run since the last send, in bytes, at which the buffered replies are sent even
     * if more commands are waiting.
     */
    private static final int COMMAND_BYTES_MAX = 4 << 20;

    /**
     * Input up to this many bytes is not charged to the memory budget, because the connection limit already bounds it.
     */
    private static final int UNCHARGED_BYTES = 4 << 10;

    private static final ThreadLocal<byte[]> INPUT = ThreadLocal.withInitial(() -> new byte[READ_AT_ONCE]);

    private final RedisServices services;
    private final ConnectionExecutor executor;
    private final RedisRequestReader reader;
    private final RedisReply reply;
    private final RedisClientState client;
    private final RedisSession session;

    private final MemoryBudget.Account inputMemory;

    /** The input that arrived while a write to the client was blocked, and that is not yet parsed. */
    private final Deque<byte[]> backlog = new ArrayDeque<>(0);

    private long backlogBytes;

    /** The memory of the commands that have run since replies were last sent, in bytes. */
    private long commandBytes;

    /** Whether command processing is paused until an asynchronous command or commit completes. */
    private boolean busy;

    private boolean writing;
    /** Whether read interest is registered with Jetty, which will then call {@link #onFillable}. */
    private boolean readInterested;

    private boolean ending;
    /**
     * The error reply to send before closing the connection. Null if there is none, or once it is in the reply buffer.
     */
    private @Nullable String fatalError;

    private boolean closed;

    private Duration idleTimeout = Duration.ZERO;

    /**
     * Creates the connection and its session.
     *
     * @param batcher merges the blind writes of all clients on the same selector
     * @param continuations provides the threads on which the connection resumes after a commit or a pub/sub message
     */
    RedisConnection(
            RedisServices services,
            EndPoint endPoint,
            RedisClientState client,
            RedisWriteBatcher batcher,
            Executor continuations) {
        super(endPoint, services.workers());
        this.services = services;
        this.executor = new ConnectionExecutor(continuations, this::close);
        this.client = client;
        this.reader = new RedisRequestReader(services.config().get(LimitSettings.BODY_SIZE));
        this.reply = new RedisReply(services.memory().forRequest());
        this.inputMemory = services.memory().forRequest();
        this.session = new RedisSession(services, client, reply, executor, batcher, this);
    }

    @Override
    public void onOpen() {
        super.onOpen();
        executor.executeHere(this::awaitInput);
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
        executor.execute(this::onClosed);
    }

    private void onClosed() {
        closed = true;
        ending = true;
        if (!busy) {
            release();
        }
    }

    /**
     * Releases the memory of a closed connection. Must not be called while a command is running, because the command
     * still uses that memory.
     */
    private void release() {
        reply.clear();
        session.reset();
        dropInput();
    }

    private void dropInput() {
        reader.clear();
        backlog.clear();
        backlogBytes = 0;
        inputMemory.close();
    }

    /** Stops running commands, and closes the connection once the buffered replies are sent. */
    void end() {
        ending = true;
    }

    /** Closes the connection after the current command's reply. May be called from any thread. */
    void endSoon() {
        executor.execute(() -> {
            ending = true;
            sendIfIdle();
        });
    }

    /** Schedules the delivery of pending pub/sub messages. May be called from any thread. */
    void sendSoon() {
        executor.execute(this::sendIfIdle);
    }

    private void sendIfIdle() {
        if (!busy && !writing && !closed) {
            send();
        }
    }

    /** Logs the reason, and closes the connection immediately. May be called from any thread. */
    void drop(String reason) {
        LOG.warn("Connection of {} closed: {}", client.address(), reason);
        close();
    }

    /** Sets the idle timeout, and registers for more input. An authenticated client has no timeout between commands. */
    private void awaitInput() {
        ServerConfig config = services.config();
        if (reader.isWithin()) {
            setTimeout(config.get(LimitSettings.BODY_TIMEOUT));
        } else {
            setTimeout(client.isAdmitted() ? Duration.ZERO : config.get(LimitSettings.HEADER_TIMEOUT));
        }
        listen();
    }

    private void listen() {
        if (!readInterested) {
            readInterested = true;
            fillInterested();
        }
    }

    /** Sets the connection's idle timeout. Zero disables it. */
    private void setTimeout(Duration time) {
        if (!time.equals(idleTimeout)) {
            idleTimeout = time;
            getEndPoint().setIdleTimeout(time.toMillis());
        }
    }

    private void read() {
        readInterested = false;
        if (busy || (writing && !readsAhead())) {
            return; // Read interest is registered again when the write or the command ends.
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
            chargeInput();
            listen();
        } else if (count >= 0) {
            session.received();
            reader.add(received, count);
            processCommands();
        } else if (!writing) {
            close();
        }
    }

    /**
     * Returns whether to keep buffering input while a write to the client is blocked. Buffering stops once half of the
     * memory budget is in use, so that the other half remains for other clients.
     */
    private boolean readsAhead() {
        return !ending
                && client.isAdmitted()
                && services.memory().taken() < services.memory().max() / 2;
    }

    /**
     * Parses the next command. Returns null if no complete command has arrived, or if the buffered replies must be sent
     * first.
     */
    private @Nullable RedisRequest next() throws ProtocolException {
        if (reply.size() >= SEND_THRESHOLD_BYTES || commandBytes >= COMMAND_BYTES_MAX) {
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

    /**
     * Runs commands and sends their replies, until the input is used up, a command completes asynchronously, or the
     * socket is full.
     */
    private void processCommands() {
        busy = false;
        if (closed) {
            release();
            return;
        }
        while (!ending) {
            RedisRequest request;
            try {
                request = next();
            } catch (ProtocolException e) {
                fatalError = e.getMessage();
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
        chargeInput();
        if (idleTimeout.isZero()) {
            // Most clients send nothing until they have the reply, so staying registered with the selector saves two
            // system calls. If an idle timeout is set, however, staying registered would let it close the connection
            // during a slow command.
            listen();
        }
        CompletableFuture<?> unused =
                until.whenComplete((done, failure) -> executor.executeHere(this::processCommands));
    }

    /**
     * Sends the buffered replies and pending pub/sub messages. Returns true if the caller should go on running
     * commands, which is the case if only a size limit on replies or commands had stopped it.
     */
    private boolean send() {
        boolean more = reply.size() >= SEND_THRESHOLD_BYTES || commandBytes >= COMMAND_BYTES_MAX;
        commandBytes = 0;
        if (!ending && session.deliver()) {
            chargeInput();
        }
        if (fatalError != null) {
            reply.error(fatalError);
            fatalError = null;
        }
        if (reply.size() > 0) {
            ByteBuffer[] output = reply.buffers();
            try {
                if (!getEndPoint().flush(output)) {
                    writing = true;
                    reader.keep();
                    setTimeout(services.config().get(LimitSettings.IDLE_TIMEOUT));
                    getEndPoint().write(Callback.from(this::onWriteComplete, failure -> close()), output);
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
            awaitInput();
        }
        return more && !ending;
    }

    private void onWriteComplete() {
        executor.execute(() -> {
            writing = false;
            setTimeout(Duration.ZERO);
            reply.clear();
            processCommands();
        });
    }

    /**
     * Charges the buffered input to the memory budget. If the budget is exhausted, the connection ends with an error
     * reply.
     */
    private void chargeInput() {
        reader.keep();
        long held = reader.held() + backlogBytes + commandBytes;
        long more = (held > UNCHARGED_BYTES ? held : 0) - inputMemory.held();
        if (more < 0) {
            inputMemory.give(-more);
        } else if (more > 0 && !inputMemory.tryTake(more)) {
            LOG.warn("Connection of {} closed: the server has no memory left for its commands", client.address());
            fatalError = "ERR the server has no memory left for further commands, and closes this connection:"
                    + " send them again later";
            ending = true;
            dropInput();
        }
    }
}
