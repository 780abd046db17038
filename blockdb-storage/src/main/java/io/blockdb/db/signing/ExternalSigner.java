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
 * Wraps a signer outside the process, such as Vault, with a cache of its public keys and a circuit breaker.
 *
 * <p>After a failed call, further calls fail fast, and a background task probes the signer until it works again.
 * Otherwise every proof request would wait for the timeout, and such requests would exhaust the threads that writes
 * need.
 *
 * <p>Threading: thread-safe.
 */
final class ExternalSigner implements KeyHolder {
    private static final Logger LOG = LoggerFactory.getLogger(ExternalSigner.class);

    /** How long the first health check waits for the result of the first probe. */
    private static final long FIRST_PROBE_MILLIS = 500;

    private final KeyHolder holder;
    private final CountDownLatch firstProbeDone = new CountDownLatch(1);
    private final AtomicInteger callsInProgress = new AtomicInteger();

    /** The signer's public keys when they were last fetched, newest last. Empty until its first response. */
    private volatile List<byte[]> cachedKeys = List.of();

    private volatile byte @Nullable [] lastUsedKey;
    private volatile @Nullable String failure;

    /**
     * The background task that probes the signer. Null until {@link #watch} is called; until then, calls do not fail
     * fast.
     */
    private volatile @Nullable Duty probeTask;

    ExternalSigner(KeyHolder holder) {
        this.holder = holder;
    }

    // ---- Cached state, which needs no call to the signer

    /** Returns whether the signer had this key when its public keys were last fetched. */
    boolean has(VerifierKey key) {
        return has(key.publicKey());
    }

    private boolean has(byte[] publicKey) {
        return cachedKeys.stream().anyMatch(each -> Arrays.equals(each, publicKey));
    }

    /**
     * Returns whether the signer's state is still unknown: it has returned no public keys, and no failure is recorded.
     */
    boolean isUnknown() {
        return cachedKeys.isEmpty() && failure == null;
    }

    /** Returns whether a call to the signer is in progress. Background probes do not count. */
    boolean isCalled() {
        return callsInProgress.get() > 0;
    }

    /** Returns why the last call or probe failed, or null if the signer is considered working. */
    @Nullable
    String failure() {
        return failure;
    }

    /**
     * Fails fast if the signer is considered down. Does not call it.
     *
     * @throws CannotSignException if the last call or probe failed
     */
    void requireWorking() throws CannotSignException {
        String reason = failure;
        if (reason != null) {
            throw new CannotSignException(reason);
        }
    }

    // ---- Calls to the signer

    /**
     * Fetches the signer's public keys unless they are cached. A failure is not thrown, but reported by
     * {@link #failure}.
     */
    void learn() {
        try {
            if (cachedKeys.isEmpty()) {
                List<byte[]> unused = publicKeys();
            }
        } catch (CannotSignException e) {
            LOG.debug("{}", e.getMessage());
        }
    }

    /** Fetches the signer's newest public key, checks it with a test signature, and returns it. */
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
        lastUsedKey = publicKey;
        return call(() -> KeyHolder.signChecked(holder, publicKey, message));
    }

    private List<byte[]> list() throws IOException {
        List<byte[]> keys = List.copyOf(holder.publicKeys());
        if (keys.isEmpty()) {
            throw new IOException("it has no key");
        }
        cachedKeys = keys;
        return keys;
    }

    @FunctionalInterface
    private interface Call<T> {
        T run() throws IOException;
    }

    private <T> T call(Call<T> call) throws CannotSignException {
        Duty task = probeTask;
        if (task != null) {
            requireWorking();
        }
        callsInProgress.incrementAndGet();
        try {
            T result = call.run();
            if (task == null) {
                failure = null;
            }
            return result;
        } catch (IOException | RuntimeException e) {
            String reason = recordFailure(e);
            if (task != null) {
                task.start();
                task.wake();
            }
            throw new CannotSignException(reason, e);
        } finally {
            callsInProgress.decrementAndGet();
        }
    }

    private String recordFailure(Throwable e) {
        String reason = "the signer " + holder + " does not work: " + (e instanceof IOException ? e.getMessage() : e);
        if (probeTask != null && failure == null) {
            LOG.warn("{}", reason);
        }
        failure = reason;
        return reason;
    }

    // ---- Background probes

    /**
     * Enables the circuit breaker, and returns its background task, not yet started. From now on a failed call starts
     * the probes.
     *
     * @param onRecovery runs when a probe succeeds after a failure
     */
    Duty watch(String name, Runnable onRecovery) {
        Duty duty = new Duty(name, "testing the " + name.replace('_', ' '), () -> probe(onRecovery))
                .every(Duration.ofSeconds(30))
                .retryAfter(Duration.ofMillis(100), Duration.ofSeconds(10))
                .stoppedByOwner();
        probeTask = duty;
        return duty;
    }

    /**
     * Starts periodic probes, so that an outage is reported even while nothing is being signed. The call that starts
     * them waits briefly for the first result.
     */
    void keepTesting() {
        Duty task = probeTask;
        if (task == null || !task.start()) {
            return;
        }
        task.wake();
        try {
            if (!firstProbeDone.await(FIRST_PROBE_MILLIS, TimeUnit.MILLISECONDS)) {
                LOG.debug("the signer {} has not answered yet", holder);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Cancels the probes, without waiting for one that is in progress. */
    void stop() {
        Duty task = probeTask;
        if (task != null) {
            task.cancel();
        }
    }

    private StepResult probe(Runnable onRecovery) throws CannotSignException {
        try {
            List<byte[]> keys = list();
            byte[] used = lastUsedKey;
            KeyHolder.test(holder, used != null && has(used) ? used : keys.get(keys.size() - 1));
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            throw new CannotSignException(recordFailure(e), e);
        } finally {
            firstProbeDone.countDown();
        }
        if (failure != null) {
            failure = null;
            LOG.info("the signer {} works again", holder);
            onRecovery.run();
        }
        return StepResult.DONE;
    }

    @Override
    public String toString() {
        return holder.toString();
    }
}
