package io.blockdb.db.signing;

import io.blockdb.db.CannotSignException;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A signer outside the process, with what one database knows about it: its public keys, and whether it works.
 *
 * <p>After a failed call, further calls fail at once, and a duty tests the signer until it works again. Otherwise
 * every request for a proof would wait for the time limit, and such requests would take the threads that writes need.
 *
 * <p>Threading: any thread.
 */
final class ExternalSigner implements KeyHolder {
    private static final Logger LOG = LoggerFactory.getLogger(ExternalSigner.class);

    /** How long the first report of health waits for the first test. */
    private static final long FIRST_TEST_MILLIS = 500;

    private final KeyHolder holder;
    private final CountDownLatch tested = new CountDownLatch(1);
    private final AtomicInteger calls = new AtomicInteger();

    /** Empty until the signer has answered. */
    private volatile List<byte[]> known = List.of();

    private volatile byte @Nullable [] usedLast;
    private volatile @Nullable String failure;

    /** Null if nobody watches. Then every call goes to the signer. */
    private volatile @Nullable Duty tests;

    ExternalSigner(KeyHolder holder) {
        this.holder = holder;
    }

    // ---- What is known, without a call

    /** Whether the signer had this key when it was last asked. */
    boolean has(VerifierKey key) {
        return has(key.publicKey());
    }

    private boolean has(byte[] publicKey) {
        return known.stream().anyMatch(each -> Arrays.equals(each, publicKey));
    }

    /** Whether the signer has neither answered nor failed yet. */
    boolean isUnknown() {
        return known.isEmpty() && failure == null;
    }

    /** Whether somebody waits for its answer now. The background tests do not count. */
    boolean isCalled() {
        return calls.get() > 0;
    }

    /** Why the last call failed, or null. */
    @Nullable
    String failure() {
        return failure;
    }

    /** @throws CannotSignException if the last call failed */
    void requireWorking() throws CannotSignException {
        String reason = failure;
        if (reason != null) {
            throw new CannotSignException(reason);
        }
    }

    // ---- Calls

    /** Asks for the public keys unless they are known. A failure shows in {@link #failure}. */
    void learn() {
        try {
            if (known.isEmpty()) {
                List<byte[]> unused = publicKeys();
            }
        } catch (CannotSignException e) {
            LOG.debug("{}", e.getMessage());
        }
    }

    /** The newest public key, once it has made a valid signature. */
    byte[] newest() throws IOException {
        List<byte[]> keys = publicKeys();
        byte[] newest = keys.get(keys.size() - 1);
        KeyHolder.test(this, newest);
        return newest;
    }

    @Override
    public List<byte[]> publicKeys() throws CannotSignException {
        return call(this::list);
    }

    @Override
    public byte[] sign(byte[] publicKey, byte[] message) throws CannotSignException {
        usedLast = publicKey;
        return call(() -> KeyHolder.signChecked(holder, publicKey, message));
    }

    private List<byte[]> list() throws IOException {
        List<byte[]> keys = List.copyOf(holder.publicKeys());
        if (keys.isEmpty()) {
            throw new IOException("it has no key");
        }
        known = keys;
        return keys;
    }

    @FunctionalInterface
    private interface Call<T> {
        T run() throws IOException;
    }

    private <T> T call(Call<T> call) throws CannotSignException {
        Duty watching = tests;
        if (watching != null) {
            requireWorking();
        }
        calls.incrementAndGet();
        try {
            T result = call.run();
            if (watching == null) {
                failure = null;
            }
            return result;
        } catch (IOException | RuntimeException e) {
            String reason = failed(e);
            if (watching != null) {
                watching.start();
                watching.wake();
            }
            throw new CannotSignException(reason, e);
        } finally {
            calls.decrementAndGet();
        }
    }

    private String failed(Throwable e) {
        String reason = "the signer " + holder + " does not work: " + (e instanceof IOException ? e.getMessage() : e);
        if (tests != null && failure == null) {
            LOG.warn("{}", reason);
        }
        failure = reason;
        return reason;
    }

    // ---- Watching

    /**
     * From now on a failure starts the tests. Returns their duty.
     *
     * @param back runs when the signer works again
     */
    Duty watch(String name, Runnable back) {
        Duty duty = new Duty(name, "testing the " + name.replace('_', ' '), () -> test(back))
                .every(Duration.ofSeconds(30))
                .retryAfter(Duration.ofMillis(100), Duration.ofSeconds(10))
                .stoppedByOwner();
        tests = duty;
        return duty;
    }

    /** Starts the regular tests, so that an outage shows although nothing is signed. */
    void keepTesting() {
        Duty watching = tests;
        if (watching == null || !watching.start()) {
            return;
        }
        watching.wake();
        try {
            if (!tested.await(FIRST_TEST_MILLIS, TimeUnit.MILLISECONDS)) {
                LOG.debug("the signer {} has not answered yet", holder);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends the tests after the current one, without waiting for that. */
    void stop() {
        Duty watching = tests;
        if (watching != null) {
            watching.cancel();
        }
    }

    private StepResult test(Runnable back) throws CannotSignException {
        try {
            List<byte[]> keys = list();
            byte[] used = usedLast;
            KeyHolder.test(holder, used != null && has(used) ? used : keys.get(keys.size() - 1));
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            throw new CannotSignException(failed(e), e);
        } finally {
            tested.countDown();
        }
        if (failure != null) {
            failure = null;
            LOG.info("the signer {} works again", holder);
            back.run();
        }
        return StepResult.DONE;
    }

    @Override
    public String toString() {
        return holder.toString();
    }
}
