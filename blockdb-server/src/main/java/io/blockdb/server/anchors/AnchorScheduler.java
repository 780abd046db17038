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
 * The schedule of all anchors. One thread takes the checkpoints, and each anchor has a thread that sends them. So no
 * write waits for an anchor, and no anchor for another one.
 *
 * <p>Threading: any thread.
 */
public final class AnchorScheduler implements AutoCloseable {
    /** How many stamps one answer has. */
    public static final int STAMPS_OF_PAGE = 20;

    private final List<Anchor> anchors;
    private final List<AnchoredLedger> ledgers;

    /** Whether checkpoints wait for a continuous backup. */
    private final boolean followsBackup;

    /** One for the checkpoints and one for each anchor. All ledgers share them. */
    private final List<ScheduledExecutorService> threads = new ArrayList<>();

    /**
     * Prepares the anchors of the table {@code [anchors]}. Nothing is sent before {@link #start}.
     *
     * @param further anchors that have settings of their own
     * @throws IOException if a setting names a file that cannot be used
     */
    public AnchorScheduler(
            ServerConfig config,
            Node node,
            Environment environment,
            List<Anchor> further,
            BackupProgress backup,
            NodeDuties duties)
            throws IOException {
        this.anchors = new ArrayList<>(configured(config, environment));
        anchors.addAll(further);
        Duration interval = config.get(AnchorSettings.INTERVAL);
        this.ledgers = IntStream.range(0, config.get(ClusterSettings.SHARDS))
                .mapToObj(shard -> new AnchoredLedger(
                        shard, node, environment, config.get(DatabaseSettings.DATA_DIR), interval, anchors, backup))
                .toList();
        this.followsBackup = !anchors.isEmpty() && !backup.equals(BackupProgress.NONE);
        node.answerAbout(AnchorUpdate.TOPIC, this::answerMember);
        node.answerAbout(AnchorUpdate.HurryRequest.HURRY_TOPIC, this::hurryForMember);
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

    private CompletableFuture<byte[]> answerMember(byte[] bytes) {
        return CompletableFuture.supplyAsync(() -> AnchorUpdate.UpdateRequest.decode(bytes))
                .thenComposeAsync(question -> Task.now(() -> ledgers.get(question.shard())
                        .updateAfter(question.after())
                        .encode()));
    }

    private CompletableFuture<byte[]> hurryForMember(byte[] bytes) {
        return Task.later(work -> DaemonThreads.start("blockdb-anchors-hurry", work), () -> {
            AnchorUpdate.HurryRequest request = AnchorUpdate.HurryRequest.decode(bytes);
            AnchoredLedger ledger = ledgers.get(request.shard());
            ledger.hurryHere(request.blocks());
            return ledger.updateAfter(Long.MAX_VALUE).encode();
        });
    }

    /**
     * Says that a caller needs the first blocks of a ledger anchored, so their checkpoint does not wait for the backup.
     * If it has been taken, this waits a few seconds for the anchors. So the caller gets what it would have got without
     * a backup.
     */
    public void hurry(int shard, long blocks) throws IOException {
        if (followsBackup) {
            ledgers.get(shard).hurry(blocks);
        }
    }

    /** The warnings of the anchors that this server has sent to. */
    String doubts() {
        return anchors.stream()
                .map(Anchor::warning)
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; "));
    }

    /** Begins to send, as soon as a ledger is open. */
    public void start() {
        for (AnchoredLedger ledger : ledgers) {
            for (int i = 0; i < threads.size(); i++) {
                Duty duty = ledger.duties().get(i);
                Duty.start("anchors", threads.get(i), List.of(duty));
                duty.wake();
            }
        }
    }

    /** Shows the state of the anchors as metrics and warnings. */
    public void bindTo(Metrics metrics, Warnings warnings) {
        warnings.derive("anchor_doubt", this::doubts);
        new AnchorMetrics(this, ledgers.size() > 1).bindTo(metrics);
        warnings.derive(
                "anchor",
                () -> describe(each -> !each.alarm() && !each.problem().isEmpty(), "is failing"));
    }

    /** Says which anchor knows another history, and what to do; empty if none does. */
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

    /** Each anchor with each ledger that this server holds. */
    public List<AnchorStatus> status() {
        return ledgers.stream().flatMap(ledger -> ledger.status().stream()).toList();
    }

    /** As {@link AnchorFiles#newest}, from memory. Empty if the server has no anchors, or does not hold the ledger. */
    public List<AnchoredCheckpoint> newest(int shard) {
        return ledgers.get(shard).newest();
    }

    /** The stored evidence of a ledger that this server holds. */
    public AnchorFiles files(int shard) throws IOException {
        return ledgers.get(shard).files();
    }

    /**
     * Sends the checkpoints that have waited for the backup's last upload, and ends the requests in progress. The rest
     * is sent after the next start.
     */
    @Override
    public void close() {
        if (followsBackup) {
            long begin = System.nanoTime();
            ledgers.forEach(AnchoredLedger::release);
            ledgers.forEach(ledger -> ledger.awaitDelivery(0, begin));
        }
        ledgers.forEach(ledger -> ledger.duties().forEach(Duty::cancel));
        ledgers.forEach(AnchoredLedger::close);
        threads.forEach(ScheduledExecutorService::shutdownNow);
    }
}
