package io.blockdb.server.anchors;

import io.blockdb.anchors.AnchorFiles;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.DaemonThreads;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.duty.Duty;
import io.blockdb.io.Environment;
import io.blockdb.server.config.AnchorSettings;
import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.metrics.Warnings;
import io.blockdb.server.node.Node;
import io.blockdb.service.Task;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.tls.PemFile;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs the anchoring of all of a server's ledgers. One thread takes the checkpoints, and each anchor has its own thread
 * that sends them. A slow anchor therefore delays neither writes nor other anchors.
 *
 * <p>Threading: thread-safe.
 */
public final class AnchorScheduler implements AutoCloseable {
    /** The maximum number of RFC 3161 timestamps in one response, to a client or to another member. */
    public static final int STAMPS_OF_PAGE = 20;

    private final List<Anchor> anchors;
    private final List<AnchoredLedger> ledgers;

    /** Whether checkpoints are held back until the continuous backup has their blocks. */
    private final boolean waitsForBackup;

    /** The thread that takes checkpoints, followed by one thread per anchor. All ledgers share them. */
    private final List<ScheduledExecutorService> threads = new ArrayList<>();

    /**
     * Sets up the anchors that the {@code [anchors]} settings name. Nothing is sent before {@link #start}.
     *
     * @param additional anchors that the caller has set up, such as witnesses
     * @throws IOException if a setting names a file that cannot be used
     */
    public AnchorScheduler(
            ServerConfig config,
            Node node,
            Environment environment,
            List<Anchor> additional,
            BackupProgress backup,
            NodeDuties duties)
            throws IOException {
        this.anchors = new ArrayList<>(configured(config, environment));
        anchors.addAll(additional);
        Duration interval = config.get(AnchorSettings.INTERVAL);
        this.ledgers = IntStream.range(0, config.get(ClusterSettings.SHARDS))
                .mapToObj(shard -> new AnchoredLedger(
                        shard, node, environment, config.get(DatabaseSettings.DATA_DIR), interval, anchors, backup))
                .toList();
        this.waitsForBackup = !anchors.isEmpty() && !backup.equals(BackupProgress.NONE);
        node.answerAbout(AnchorUpdate.TOPIC, this::serveUpdateRequest);
        node.answerAbout(AnchorUpdate.HurryRequest.HURRY_TOPIC, this::serveHurryRequest);
        if (!anchors.isEmpty()) {
            threads.add(Duty.sharedThread("anchors"));
            anchors.forEach(anchor -> threads.add(Duty.sharedThread("anchor-" + anchor.name())));
            for (int shard = 0; shard < ledgers.size(); shard++) {
                ledgers.get(shard).duties().forEach(duties.ofShard(shard)::add);
            }
        }
    }

    private static List<Anchor> configured(ServerConfig config, Environment environment) throws IOException {
        List<Anchor> anchors = new ArrayList<>();
        String url = config.get(AnchorSettings.BUCKET).orElse(null);
        if (url != null) {
            Bucket bucket = Buckets.open(url, System.getenv());
            anchors.add(new ObjectLockAnchor(bucket, url, config.get(AnchorSettings.BUCKET_LOCK), environment.clock()));
        }
        URI authority = config.get(AnchorSettings.STAMP_URL).orElse(null);
        if (authority != null) {
            Path root = config.get(AnchorSettings.STAMP_CA).orElseThrow();
            anchors.add(new TimeStampAnchor(authority, PemFile.read(root).certificates()));
        }
        String token = config.get(AnchorSettings.WEBHOOK_TOKEN).orElse(null);
        config.get(AnchorSettings.WEBHOOK).ifPresent(hook -> anchors.add(new WebhookAnchor(hook, token)));
        return anchors;
    }

    private CompletableFuture<byte[]> serveUpdateRequest(byte[] bytes) {
        return CompletableFuture.supplyAsync(() -> AnchorUpdate.UpdateRequest.decode(bytes))
                .thenComposeAsync(request -> Task.now(() -> ledgers.get(request.shard())
                        .updateAfter(request.after())
                        .encode()));
    }

    private CompletableFuture<byte[]> serveHurryRequest(byte[] bytes) {
        return Task.later(work -> DaemonThreads.start("blockdb-anchors-hurry", work), () -> {
            AnchorUpdate.HurryRequest request = AnchorUpdate.HurryRequest.decode(bytes);
            AnchoredLedger ledger = ledgers.get(request.shard());
            ledger.hurryHere(request.blocks());
            return ledger.updateAfter(Long.MAX_VALUE).encode();
        });
    }

    /**
     * Requests that the first {@code blocks} blocks of a shard be anchored without waiting for the continuous backup.
     * If a checkpoint that covers them has already been taken, this method waits a few seconds for the anchors to
     * accept it. The backup therefore does not delay a witnessed or timestamped receipt.
     */
    public void hurry(int shard, long blocks) throws IOException {
        if (waitsForBackup) {
            ledgers.get(shard).hurry(blocks);
        }
    }

    /**
     * Returns the {@link Anchor#warning} texts of all anchors, joined by semicolons, or an empty string if there are
     * none.
     */
    String doubts() {
        return anchors.stream()
                .map(Anchor::warning)
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; "));
    }

    /** Starts the background tasks, which publish each ledger's checkpoints once that ledger is open. */
    public void start() {
        for (AnchoredLedger ledger : ledgers) {
            for (int i = 0; i < threads.size(); i++) {
                Duty duty = ledger.duties().get(i);
                Duty.start("anchors", threads.get(i), List.of(duty));
                duty.wake();
            }
        }
    }

    /** Registers the anchors' metrics and health warnings. */
    public void bindTo(Metrics metrics, Warnings warnings) {
        warnings.derive("anchor_doubt", this::doubts);
        new AnchorMetrics(this, ledgers.size() > 1).bindTo(metrics);
        warnings.derive(
                "anchor",
                () -> describe(each -> !each.alarm() && !each.problem().isEmpty(), "is failing"));
    }

    /** Returns a message with advice if an anchor holds a conflicting history, otherwise an empty string. */
    public String alarm() {
        String found = describe(AnchorStatus::alarm, "knows another history");
        return found.isEmpty() ? "" : found + ". " + AnchorFailure.ALARM_ADVICE;
    }

    private String describe(Predicate<AnchorStatus> which, String what) {
        return status().stream()
                .filter(which)
                .findFirst()
                .map(each -> "anchor " + each.name() + (ledgers.size() > 1 ? " of shard " + each.shard() : "") + " "
                        + what + ": " + each.problem())
                .orElse("");
    }

    /** Returns the status of each anchor for each ledger of which this server has a replica. */
    public List<AnchorStatus> status() {
        return ledgers.stream().flatMap(ledger -> ledger.status().stream()).toList();
    }

    /**
     * Returns the newest checkpoint that each anchor has accepted for a shard, largest first, from memory. Empty if the
     * server has no anchors or no replica of the shard.
     */
    public List<AnchoredCheckpoint> newest(int shard) {
        return ledgers.get(shard).newest();
    }

    /** Returns the files that store the anchors' evidence for a shard, of which this server must have a replica. */
    public AnchorFiles files(int shard) throws IOException {
        return ledgers.get(shard).files();
    }

    /**
     * Stops anchoring, and interrupts requests in progress. With a continuous backup, it first sends the held-back
     * checkpoints that the backup's final upload covers, and waits briefly for the anchors to accept them. Other blocks
     * are anchored after the next start.
     */
    @Override
    public void close() {
        if (waitsForBackup) {
            long begin = System.nanoTime();
            ledgers.forEach(AnchoredLedger::release);
            ledgers.forEach(ledger -> ledger.awaitDelivery(0, begin));
        }
        ledgers.forEach(ledger -> ledger.duties().forEach(Duty::cancel));
        ledgers.forEach(AnchoredLedger::close);
        threads.forEach(ScheduledExecutorService::shutdownNow);
    }
}
