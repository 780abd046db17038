package io.blockdb.server.redis;

import io.blockdb.server.config.ServerConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection of one client. Reads commands, has them run in order, and sends the replies. While replies wait for the
 * client, nothing more is read from it.
 *
 * <p>Threading: everything happens in {@link Turns}, mostly on the thread that noticed the input.
 */
final class Connection extends AbstractConnection.NonBlocking implements Channels.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Connection.class);
    private static final int READ_AT_ONCE = 64 << 10;

    /** Replies are sent when they have this size, even if there are more commands. */
    private static final int SENT_AT = 64 << 10;

    /** Commands up to this many bytes are not counted: the number of connections limits them. */
    private static final int SMALL = 64 << 10;

    /** Bytes of messages that may wait for one client. */
    private static final int MESSAGES_MAX = 8 << 20;

    private static final int MESSAGE_OVERHEAD = 64;

    private static final ThreadLocal<byte[]> INPUT = ThreadLocal.withInitial(() -> new byte[READ_AT_ONCE]);

    private final Services services;
    private final Turns turns;
    private final RequestReader reader;
    private final Reply reply;
    private final Client client;
    private final Session session;

    private final Deque<Message> messages = new ArrayDeque<>(0);
    /** Bytes of messages that are not sent yet. */
    private final AtomicLong messageBytes = new AtomicLong();
    /** The part of them that is in the reply. */
    private long messageBytesWritten;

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

    private long inputCounted;
    private Duration patience = Duration.ZERO;

    private record Message(Consumer<Reply> text, int length) {}

    /**
     * @param gathering commits plain writes
     * @param answers runs what follows a commit or a message
     */
    Connection(Services services, EndPoint endPoint, Client client, Gathering gathering, Executor answers) {
        super(endPoint, services.workers());
        this.services = services;
        this.turns = new Turns(answers, this::close);
        this.client = client;
        this.reader = new RequestReader(services.limits().bodySize());
        this.reply = new Reply(services.memory());
        this.session = new Session(services, client, reply, turns, gathering, this);
    }

    @Override
    public void onOpen() {
        super.onOpen();
        turns.executeHere(this::await);
    }

    @Override
    public void onFillable() {
        turns.executeHere(this::read);
    }

    @Override
    public void onFillInterestedFailed(Throwable cause) {
        close();
    }

    @Override
    public void onClose(@Nullable Throwable cause) {
        super.onClose(cause);
        turns.execute(this::forget);
    }

    private void forget() {
        gone = true;
        ending = true;
        session.unsubscribe();
        if (!busy) {
            release();
        }
    }

    /** Gives back the memory of a connection that is gone. A command that is still being run uses it until it ends. */
    private void release() {
        reply.clear();
        services.memory().give(inputCounted + messageBytesWritten);
        messages.forEach(message -> services.memory().give(message.length()));
        messages.clear();
        inputCounted = 0;
        messageBytesWritten = 0;
    }

    /** Ends the connection once the replies are sent. */
    void end() {
        ending = true;
    }

    /** Ends the connection after the current command, from any thread. */
    void endSoon() {
        turns.execute(() -> {
            ending = true;
            if (!busy && !writing) {
                send();
            }
        });
    }

    /** Waits for the next command. */
    private void await() {
        ServerConfig.Limits limits = services.limits();
        if (reader.isWithin()) {
            patience(limits.bodyTimeout());
        } else {
            patience(client.isAdmitted() ? Duration.ZERO : limits.headerTimeout());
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
    private void patience(Duration time) {
        if (!time.equals(patience)) {
            patience = time;
            getEndPoint().setIdleTimeout(time.toMillis());
        }
    }

    private void read() {
        waiting = false;
        if (writing || busy) {
            return; // The end of the write or of the command asks for input again.
        }
        byte[] input = INPUT.get();
        ByteBuffer empty = ByteBuffer.wrap(input);
        BufferUtil.clear(empty);
        try {
            int count = getEndPoint().fill(empty);
            if (count < 0) {
                close();
                return;
            }
            session.received();
            client.renew();
            reader.limitToEarly(!client.isAdmitted());
            reader.add(input, count);
        } catch (IOException e) {
            close();
            return;
        }
        work();
    }

    /** Runs commands until there are no more, or one takes longer. */
    private void work() {
        busy = false;
        if (gone) {
            release();
            return;
        }
        while (!ending) {
            Request request;
            try {
                request = reply.size() < SENT_AT ? reader.next() : null;
            } catch (ProtocolException e) {
                lastWords = e.getMessage();
                ending = true;
                break;
            }
            CompletableFuture<@Nullable Void> done;
            if (request == null) {
                done = session.settle();
            } else {
                services.received().increment();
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
        CompletableFuture<@Nullable Void> settled = session.settle();
        if (!settled.isDone()) {
            pause(settled);
            return;
        }
        if (lastWords != null) {
            reply.error(lastWords);
            lastWords = null;
        }
        send();
    }

    private void pause(CompletableFuture<?> until) {
        busy = true;
        reader.keep();
        if (patience.isZero()) {
            // Most clients send nothing until they have the reply. Staying in the selector saves two system calls.
            // With a timeout, listening would end the connection during a slow command.
            listen();
        }
        CompletableFuture<?> unused = until.whenComplete((done, failure) -> turns.executeHere(this::work));
    }

    /** Sends the replies. Returns whether there may be more commands to run now. */
    private boolean send() {
        for (Message next; (next = messages.poll()) != null; ) {
            next.text().accept(reply);
            messageBytesWritten += next.length();
        }
        boolean more = reply.size() >= SENT_AT;
        if (reply.size() > 0) {
            ByteBuffer output = ByteBuffer.wrap(reply.array(), 0, reply.size());
            try {
                if (!getEndPoint().flush(output)) {
                    writing = true;
                    reader.keep();
                    patience(services.limits().idleTimeout());
                    getEndPoint().write(Callback.from(this::sentLater, failure -> close()), output);
                    return false;
                }
            } catch (IOException e) {
                close();
                return false;
            }
            sent();
        }
        if (ending) {
            close();
            return false;
        }
        if (more) {
            return true;
        }
        reader.keep();
        if (count()) {
            await();
        }
        return false;
    }

    private void sentLater() {
        turns.execute(() -> {
            writing = false;
            sent();
            work();
        });
    }

    private void sent() {
        reply.clear();
        if (messageBytesWritten > 0) {
            messageBytes.addAndGet(-messageBytesWritten);
            services.memory().give(messageBytesWritten);
            messageBytesWritten = 0;
        }
    }

    /** Counts the memory of an incomplete command. Closes the connection if there is not enough. */
    private boolean count() {
        long held = reader.held() > SMALL ? reader.held() : 0;
        if (held > inputCounted && !services.memory().take(held - inputCounted)) {
            LOG.warn("Connection of {} closed: too many large commands are in transit", client.address());
            close();
            return false;
        }
        if (held < inputCounted) {
            services.memory().give(inputCounted - held);
        }
        inputCounted = held;
        return true;
    }

    @Override
    public void receive(Consumer<Reply> text, int length) {
        int taken = length + MESSAGE_OVERHEAD;
        if (messageBytes.get() > MESSAGES_MAX || !services.memory().take(taken)) {
            LOG.warn("Connection of {} closed: it does not read its messages fast enough", client.address());
            close();
            return;
        }
        messageBytes.addAndGet(taken);
        turns.execute(() -> {
            if (gone) {
                services.memory().give(taken);
                return;
            }
            messages.add(new Message(text, taken));
            if (!busy && !writing && !ending) {
                send();
            }
        });
    }
}
