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
 * Configures and builds a {@link BlockDbClient}. Obtain a builder from {@link BlockDbClient#builder}.
 *
 * <p>Not thread-safe.
 */
public final class BlockDbClientBuilder {
    private static final int ANSWER_LENGTH_MAX = 64 << 20;

    private final List<URI> urls = new ArrayList<>();
    private Supplier<@Nullable String> tokens = () -> null;
    private @Nullable SSLContext tls;
    private Duration connectTimeout = Duration.ofSeconds(5);
    private Duration timeout = Duration.ofSeconds(15);
    private Duration retryFor = Duration.ofSeconds(60);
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
        boolean isHttp = "http".equalsIgnoreCase(uri.getScheme()) || "https".equalsIgnoreCase(uri.getScheme());
        if (!isHttp
                || uri.getHost() == null
                || uri.getUserInfo() != null
                || uri.getQuery() != null
                || uri.getFragment() != null) {
            // The message omits a URL with user information, which may contain a password.
            throw new IllegalArgumentException(
                    "the address of a server is http://host:port or https://host:port, optionally with a path; "
                            + (uri.getUserInfo() == null ? "not " + url : "credentials belong in the token"));
        }
        return uri;
    }

    /**
     * Sets the API token that authenticates the client. The token is sent with every request, so use HTTPS unless the
     * network is trusted.
     *
     * @param token the secret that the server returned when the token was created. Surrounding white space is ignored
     */
    public BlockDbClientBuilder token(String token) {
        return token(() -> token);
    }

    /**
     * Sets a supplier of the token, for tokens that change. The supplier is called before every attempt, from any
     * thread, and should not block. If it returns null, no token is sent. If a server rejects a token and the supplier
     * then returns a different one, the call is retried once with the new token.
     */
    public BlockDbClientBuilder token(Supplier<@Nullable String> supplier) {
        this.tokens = supplier;
        return this;
    }

    /**
     * Sets the TLS context, which holds the trusted certificates and the client's own certificate. Default: the JVM's
     * default context.
     */
    public BlockDbClientBuilder tls(SSLContext context) {
        this.tls = context;
        return this;
    }

    /** Sets the timeout for opening a connection, which must be positive. Default: 5 seconds. */
    public BlockDbClientBuilder connectTimeout(Duration longest) {
        this.connectTimeout = positive(longest);
        return this;
    }

    /**
     * Sets the timeout of one attempt, from sending the request to the end of the response. It must be positive.
     * Default: 15 seconds.
     */
    public BlockDbClientBuilder timeout(Duration longest) {
        this.timeout = positive(longest);
        return this;
    }

    /** Sets how long after the start of a call a retry may still begin. Zero disables retries. Default: one minute. */
    public BlockDbClientBuilder retryFor(Duration longest) {
        if (longest.isNegative()) {
            throw new IllegalArgumentException("a duration must not be negative, but is " + longest);
        }
        this.retryFor = longest;
        return this;
    }

    /** Sets the maximum size of a response body, in bytes, which must be at least 1,024. Default: 64 MiB. */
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
     * Sets the ledger's verifier keys: the public keys with which the client checks all proofs. Run
     * {@code blockdb-cli key} on the database's machine to print them, and transfer them over a channel that you trust.
     *
     * <p>Individual keys all count as one signer. After a key rotation, pass both keys, or the output of
     * {@code blockdb-cli key list}, which is read as in {@link #keyList} with a threshold of 1. With shards, pass at
     * least a key of shard 0. For a shard without a given key, the client trusts the key named in the proved shard
     * layout.
     *
     * @param published single keys, strings with one key per line, or one key list
     * @throws IllegalArgumentException if a string is neither a verifier key nor a key list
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
     * Sets the verifier keys from a key list. A key that the list marks as retired counts only for a receipt or bundle
     * requested with {@link io.blockdb.proof.Demands}, whose checkpoint may predate the rotation. The client then also
     * fetches the consistency proof from that checkpoint to the key's last block.
     *
     * @param text the output of {@code blockdb-cli key list}
     * @param threshold how many of a ledger's signers must have signed a checkpoint
     * @throws IllegalArgumentException if the text is not a key list, or a ledger has fewer signers than the threshold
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
     * Sets the verifier keys of several signers. For a cluster, pass one signer for each member, and a majority as the
     * threshold.
     *
     * @param threshold how many of the signers must have signed a checkpoint
     * @throws IllegalArgumentException if {@link Keyring} rejects the signers or the threshold
     */
    public BlockDbClientBuilder signers(List<Signer> signers, int threshold) {
        this.keys = new Keyring(signers, threshold);
        return this;
    }

    /**
     * Sets where the client stores the newest trusted checkpoint. Default: {@link CheckpointStore#inMemory}, with which
     * each run of the application trusts the first checkpoint that it receives.
     */
    public BlockDbClientBuilder checkpointStore(CheckpointStore where) {
        this.store = where;
        return this;
    }

    /**
     * Sets the listener that is warned when the result of a historical read may be incomplete: it may lack records that
     * have expired since, or changes made during a {@linkplain BlockDbClient#breaks recording gap}. By default, each
     * distinct warning is logged once to the {@link System.Logger} {@code io.blockdb.client}.
     *
     * @param listener receives each warning as a sentence, on any thread, before the read returns. It must not block.
     *     Its exceptions are logged and otherwise ignored
     */
    public BlockDbClientBuilder onWarning(Consumer<String> listener) {
        this.onWarning = Objects.requireNonNull(listener);
        return this;
    }

    /** Replaces the client's source of time and random numbers, for tests. */
    BlockDbClientBuilder timing(ClientClock other) {
        this.timing = other;
        return this;
    }

    /** Builds the client, which opens no connection until its first call. */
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
        HttpTransport transport = new HttpTransport(http.build(), tokens, timeout, retryFor, answerLengthMax, timing);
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
