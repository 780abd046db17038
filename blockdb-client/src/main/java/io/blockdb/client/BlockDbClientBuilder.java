package io.blockdb.client;

import io.blockdb.base.Libraries;
import io.blockdb.client.wire.HttpSocket;
import io.blockdb.client.wire.SocketPool;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.keys.KeyList;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link BlockDbClient}. Created by {@link BlockDbClient#builder}.
 *
 * <p>Threading: one thread.
 */
public final class BlockDbClientBuilder {
    private static final int ANSWER_LENGTH_MAX = 64 << 20;

    private final List<URI> urls = new ArrayList<>();
    private Supplier<@Nullable String> tokens = () -> null;
    private @Nullable SSLContext tls;
    private Duration connectTimeout = Duration.ofSeconds(5);
    private Duration timeout = Duration.ofSeconds(15);
    private Duration patience = Duration.ofSeconds(60);
    private int answerLengthMax = ANSWER_LENGTH_MAX;
    private @Nullable Keyring keys;
    private CheckpointStore store = CheckpointStore.inMemory();
    private Consumer<String> onWarning = ReadWarnings.toLog();
    private ClientClock timing = ClientClock.SYSTEM;

    BlockDbClientBuilder(List<String> urls) {
        Libraries.require("java.net.http.HttpClient", "the JDK's HTTP client", "java.net.http");
        Libraries.requireJackson();
        if (urls.isEmpty()) {
            throw new IllegalArgumentException("a client needs the address of a server, such as http://127.0.0.1:8080");
        }
        urls.forEach(url -> this.urls.add(parse(url)));
    }

    private static URI parse(String url) {
        URI uri = URI.create(url.endsWith("/") ? url.substring(0, url.length() - 1) : url);
        boolean web = "http".equalsIgnoreCase(uri.getScheme()) || "https".equalsIgnoreCase(uri.getScheme());
        if (!web
                || uri.getHost() == null
                || uri.getUserInfo() != null
                || uri.getQuery() != null
                || uri.getFragment() != null) {
            // A URL with a user may contain a password, so it is not shown.
            throw new IllegalArgumentException(
                    "the address of a server is http://host:port or https://host:port, optionally with a path; "
                            + (uri.getUserInfo() == null ? "not " + url : "credentials belong in the token"));
        }
        return uri;
    }

    /**
     * The token that authenticates the client. It is sent as it is, so use https unless the network is trusted.
     *
     * @param token as the server showed it when the token was created. White space around it is ignored
     */
    public BlockDbClientBuilder token(String token) {
        return token(() -> token);
    }

    /**
     * Supplies the token. The supplier is called before every attempt, from any thread, and should return at once. If a
     * server rejects a token and the supplier then returns another one, the call is sent again.
     */
    public BlockDbClientBuilder token(Supplier<@Nullable String> supplier) {
        this.tokens = supplier;
        return this;
    }

    /** The certificates that are trusted, and the client's own certificate. Default: those of the JVM. */
    public BlockDbClientBuilder tls(SSLContext context) {
        this.tls = context;
        return this;
    }

    /** The longest time to open a connection. Default: 5 seconds. */
    public BlockDbClientBuilder connectTimeout(Duration longest) {
        this.connectTimeout = positive(longest);
        return this;
    }

    /** The longest time for one attempt, from sending to the end of the answer. Default: 15 seconds. */
    public BlockDbClientBuilder timeout(Duration longest) {
        this.timeout = positive(longest);
        return this;
    }

    /** How long after the start of a call another attempt may start. Default: one minute. Zero disables retries. */
    public BlockDbClientBuilder retryFor(Duration longest) {
        if (longest.isNegative()) {
            throw new IllegalArgumentException("a duration must not be negative, but is " + longest);
        }
        this.patience = longest;
        return this;
    }

    /** The longest accepted answer, in bytes. Default: 64 MiB. */
    public BlockDbClientBuilder answerLengthMax(int bytes) {
        if (bytes < 1024) {
            throw new IllegalArgumentException("the limit for answers must be at least 1024 bytes, but is " + bytes);
        }
        this.answerLengthMax = bytes;
        return this;
    }

    private static Duration positive(Duration duration) {
        if (duration.isNegative() || duration.isZero()) {
            throw new IllegalArgumentException("a timeout must be positive, but is " + duration);
        }
        return duration;
    }

    /**
     * The ledger's verifier keys, which every check of a proof needs. {@code blockdb-cli key} prints them on the
     * machine of the database. Bring them here over a channel that you trust, because all proofs depend on them. All
     * keys count as one signer. After a key rotation, give the text of {@code key list}, or both keys. With shards,
     * give at least a key of shard 0; for a shard without a key, the client trusts the one that the proved layout
     * names.
     *
     * @param published keys, or texts with a key in each line, or one key list
     * @throws IllegalArgumentException if one is not a verifier key
     */
    public BlockDbClientBuilder verifierKeys(String... published) {
        if (KeyList.isKeyList(String.join("\n", published))) {
            return keyList(String.join("\n", published), 1);
        }
        List<VerifierKey> parsed = new ArrayList<>();
        for (String key : SavedText.keys(String.join("\n", published))) {
            try {
                parsed.add(VerifierKey.parse(key));
            } catch (MalformedException e) {
                throw new IllegalArgumentException(e.getMessage(), e);
            }
        }
        return signers(List.of(new Signer(parsed)), 1);
    }

    /**
     * The output of {@code blockdb-cli key list}, and how many of its signers must have signed a checkpoint. A key that
     * it has ended counts only for a receipt or a bundle with {@link io.blockdb.proof.Demands}, which may be older than
     * the rotation. The client then fetches the proof that leads to the end of the key.
     *
     * @throws IllegalArgumentException if the text is no key list, or a ledger has fewer signers
     */
    public BlockDbClientBuilder keyList(String text, int threshold) {
        try {
            this.keys = KeyList.parse(text).keyring(threshold);
        } catch (MalformedException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        return this;
    }

    /**
     * Several signers, and how many of them must have signed a checkpoint: for a cluster, its nodes and a majority of
     * them.
     *
     * @throws IllegalArgumentException if {@link Keyring} does not accept the combination
     */
    public BlockDbClientBuilder signers(List<Signer> signers, int threshold) {
        this.keys = new Keyring(signers, threshold);
        return this;
    }

    /** Where the newest trusted checkpoint is kept. Default: in memory. */
    public BlockDbClientBuilder checkpointStore(CheckpointStore where) {
        this.store = where;
        return this;
    }

    /**
     * Receives a sentence whenever the answer to a historical read may lack something: records that have expired since,
     * or changes in a {@linkplain BlockDbClient#breaks recording gap}. By default, each distinct sentence is logged
     * once as a warning of the {@link System.Logger} {@code io.blockdb.client}.
     *
     * @param listener is called before the read ends, on any thread. It must not block. What it throws is only logged
     */
    public BlockDbClientBuilder onWarning(Consumer<String> listener) {
        this.onWarning = Objects.requireNonNull(listener);
        return this;
    }

    /** Replaces the clock and the random numbers, for tests. */
    BlockDbClientBuilder timing(ClientClock other) {
        this.timing = other;
        return this;
    }

    /** Builds the client. It opens no connection before the first call. */
    public BlockDbClient build() {
        HttpClient.Builder http = HttpClient.newBuilder()
                // The server speaks only HTTP/1.1, so an upgrade request would be wasted.
                .version(HttpClient.Version.HTTP_1_1)
                // Following a redirect would send the token to whatever host it names.
                .followRedirects(HttpClient.Redirect.NEVER)
                .connectTimeout(connectTimeout);
        if (tls != null) {
            http.sslContext(tls);
        }
        HttpTransport transport = new HttpTransport(http.build(), tokens, timeout, patience, answerLengthMax, timing);
        SocketPool socketPool = SocketPool.canReach(urls)
                ? new SocketPool(new HttpSocket.Options(
                        transport.http().sslContext().getSocketFactory(),
                        connectTimeout,
                        answerLengthMax,
                        HttpTransport.USER_AGENT))
                : null;
        return new BlockDbClient(new ClientCallExecutor(urls, transport, socketPool), keys, store, onWarning);
    }
}
