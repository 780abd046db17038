package io.blockdb.cli.audit;

import io.blockdb.anchors.AnchorBucket;
import io.blockdb.anchors.AnchorFiles;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.bucket.Buckets;
import io.blockdb.cli.audit.AuditResult.Verdict;
import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.check.ProofFile;
import io.blockdb.cli.check.TrustedKeys;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.StateDirectory;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.BlockDb;
import io.blockdb.db.RootClaim;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.WitnessPolicy;
import io.blockdb.text.Text;
import io.blockdb.text.TimeToLive;
import io.blockdb.text.UsageException;
import io.blockdb.tls.PemFile;
import io.blockdb.tls.TlsException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code audit} command, which checks each ledger of a database against the checkpoints that anchors or the auditor
 * have kept.
 */
@Command(
        name = "audit",
        description = "Check the ledger for tampering against its anchored checkpoints.",
        footer = {
            "",
            "Requires the public keys (of all shards) and, on a server, the auditor role. A server must prove that",
            "its ledger is consistent with each checkpoint. A data directory is also verified byte by byte. Audits",
            "are incremental: the next audit reads only newer evidence.",
            "",
            "Exit code 1: the history was modified or misdated, or an anchor is late or provides no proof. Exit code",
            "3: the check could not be completed.",
            "",
            "Examples:",
            "  blockdb-cli audit --key blockdb.vkey --bucket s3://audit/db",
            "  blockdb-cli audit --key blockdb.vkey --stamp-ca authority.pem --max-age 2h",
            "  blockdb-cli audit --key blockdb.vkey --checkpoint monday.note --output json"
        })
public final class AuditCommand extends SentenceCommand {
    @Mixin
    private TrustedKeys keys = new TrustedKeys();

    @Option(
            names = "--bucket",
            paramLabel = "URL",
            description =
                    "Read all versions of all checkpoints in this bucket, given as in the anchors.bucket setting.")
    private @Nullable String bucket;

    @Option(
            names = "--stamp-ca",
            paramLabel = "FILE",
            description = "Check the time stamps against the root certificates in this PEM file.")
    private @Nullable Path stampCa;

    @Option(
            names = "--witnesses",
            paramLabel = "FILE",
            description = "Check witness cosignatures. FILE is a tlog-policy, or a list of witness keys that must all"
                    + " have signed.")
    private @Nullable String policy;

    @Option(
            names = "--ask",
            paramLabel = "URL",
            description = "With --witnesses: also request the latest checkpoint from the witness at this URL. Can be"
                    + " repeated.")
    private List<URI> asked = new ArrayList<>();

    @Option(
            names = "--checkpoint",
            paramLabel = "FILE",
            description = "A checkpoint that you saved earlier. Can be repeated.")
    private List<String> checkpoints = new ArrayList<>();

    @Option(
            names = "--max-age",
            paramLabel = "TIME",
            description = "Fail if a block remains unanchored for longer than this; default: 1d.")
    private String maxAge = "1d";

    @Option(
            names = "--min-lock",
            paramLabel = "TIME",
            description = "Minimum time that a checkpoint in the bucket must remain locked to count as protection;"
                    + " default: 1d.")
    private String minLock = "1d";

    @Option(
            names = "--since",
            paramLabel = "WHEN",
            description = "Fail for all late anchors and misdated blocks since this time, but not for earlier ones."
                    + " For example, 2026-06-30 or 2026-06-30T12:00:00Z.")
    private @Nullable String since;

    @Option(names = "--full", description = "Recheck the evidence that earlier audits have already checked.")
    private boolean full;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        Keyring keyring = keys.keyring(messages());
        AuditRules rules = new AuditRules(duration("--max-age", maxAge), duration("--min-lock", minLock), since());
        AnchorEvidenceCollector evidence = evidence(keyring);
        List<AuditResult> results = new Run(keyring, evidence, rules, memories(evidence, rules)).all();
        Verdict worst =
                Collections.max(results.stream().map(AuditResult::verdict).toList());
        if (format == OutputFormat.JSON) {
            List<Column> columns = List.of(Column.text("result", ""), new Column("ledgers", "", Column.Kind.OBJECT));
            try (Rows rows = Rows.object(out(), columns, false)) {
                rows.add(
                        worst.toString(),
                        results.stream().map(AuditResult::fields).toList());
            }
        } else {
            for (AuditResult each : results) {
                each.print(out(), session().style());
            }
        }
        return worst.exitCode;
    }

    private static Duration duration(String option, String written) {
        try {
            return Duration.ofSeconds(TimeToLive.parse(written));
        } catch (UsageException e) {
            throw new UsageException(option + ": expected a time such as 90s, 10m, 2h or 7d, found '" + written + "'");
        }
    }

    private @Nullable Instant since() {
        if (since == null) {
            return null;
        }
        try {
            Instant time = Instant.parse(since.contains("T") ? since : since + "T00:00:00Z");
            if (time.isAfter(Instant.now().plus(AuditRules.SKEW))) {
                throw new UsageException("--since: " + time + " is in the future, and would excuse every late anchor"
                        + " and misdated block. Give a time that has passed");
            }
            return time;
        } catch (DateTimeParseException e) {
            throw new UsageException(
                    "--since: expected a time such as 2026-06-30 or 2026-06-30T12:00:00Z, found '" + since + "'");
        }
    }

    /**
     * Returns the stores for the audit results of the bucket and of the time stamps. That evidence grows with the
     * ledger's age, so it is audited incrementally. The list is empty if the user has no home directory.
     */
    private List<AuditMemory> memories(AnchorEvidenceCollector evidence, AuditRules rules) {
        Path state = StateDirectory.of(session().streams());
        List<AuditMemory> memories = new ArrayList<>();
        String terms = rules.maxAge().toString();
        if (state != null && bucket != null) {
            memories.add(new AuditMemory(state.resolve("audits"), AuditSource.Kind.BUCKET, bucket, terms));
        }
        if (state != null && stampCa != null) {
            List<String> roots = evidence.stampRoots().stream()
                    .map(root -> HexFormat.of().formatHex(root.getPublicKey().getEncoded()))
                    .toList();
            memories.add(new AuditMemory(state.resolve("audits"), AuditSource.Kind.STAMPS, "", terms + roots));
        }
        return memories;
    }

    private AnchorEvidenceCollector evidence(Keyring keyring) throws IOException {
        if (bucket == null && stampCa == null && policy == null && checkpoints.isEmpty()) {
            throw new UsageException("name the evidence: give --bucket, --stamp-ca, --witnesses or --checkpoint");
        }
        Map<String, Checkpoint> kept = new LinkedHashMap<>();
        for (String file : checkpoints) {
            try {
                Checkpoint checkpoint = SavedText.checkpoint(ProofFile.text(session(), file));
                Object unused = keyring.of(checkpoint.origin().ledgerId());
                kept.put(file, checkpoint);
            } catch (MalformedException | ProofException e) {
                throw new UsageException("--checkpoint " + file + ": " + e.getMessage());
            }
        }
        return new AnchorEvidenceCollector(bucket(), stampRoots(), witnesses(), kept);
    }

    private @Nullable AnchorBucket bucket() {
        try {
            return bucket == null
                    ? null
                    : new AnchorBucket(Buckets.open(bucket, session().streams().environment()));
        } catch (IllegalArgumentException e) {
            throw new UsageException("--bucket: " + e.getMessage());
        }
    }

    private @Nullable WitnessEvidence witnesses() throws IOException {
        for (URI address : asked) {
            if (policy == null
                    || address.getHost() == null
                    || !address.toString().matches("https?://[^?#@]*")) {
                throw new UsageException("--ask needs --witnesses, and an address such as https://HOST/api/v1/witness");
            }
        }
        try {
            return policy == null
                    ? null
                    : new WitnessEvidence(WitnessPolicy.parse(ProofFile.text(session(), policy)), asked);
        } catch (MalformedException e) {
            throw new UsageException("--witnesses: " + Text.printable(e.getMessage()));
        }
    }

    private List<X509Certificate> stampRoots() throws IOException {
        try {
            return stampCa == null ? List.of() : PemFile.read(stampCa).certificates();
        } catch (TlsException e) {
            throw new UsageException("--stamp-ca: " + e.getMessage());
        }
    }

    /** Audits one ledger of the database. */
    private interface ShardAuditor {
        AuditResult audit(int shard, LedgerId ledger);
    }

    /** One execution of the command, which audits every ledger of the database. */
    private final class Run {
        private final Keyring keyring;
        private final AnchorEvidenceCollector evidence;
        private final AuditRules rules;
        private final List<AuditMemory> memories;

        Run(Keyring keyring, AnchorEvidenceCollector evidence, AuditRules rules, List<AuditMemory> memories) {
            this.keyring = keyring;
            this.evidence = evidence;
            this.rules = rules;
            this.memories = memories;
        }

        List<AuditResult> all() throws IOException {
            RemoteDatabase server = root().remote() ? RemoteDatabaseProvider.required(root(), "audit") : null;
            return server != null
                    ? onServer(server)
                    : inDirectory(Objects.requireNonNull(database().directory()));
        }

        private List<AuditResult> onServer(RemoteDatabase server) {
            List<Checkpoint> heads;
            try {
                heads = AuditedLedger.Remote.heads(server);
            } catch (IOException e) {
                return auditEach(keyring.ledgers(), (shard, ledger) -> {
                    AnchorAudit audit = collect(fetchSingleLedger(server, ledger), ledger);
                    audit.unchecked("which ledgers the server has", e);
                    return finish(audit);
                });
            }
            return auditEach(
                    heads.stream().map(head -> head.origin().ledgerId()).toList(), (shard, ledger) -> {
                        AnchorAudit audit = collect(new AuditedLedger.Remote(server, heads.get(shard)), ledger);
                        audit.note("Not checked: the values, and the blocks between the checkpoints."
                                + " An audit of the directory reads them");
                        return finish(audit);
                    });
        }

        private static AuditedLedger fetchSingleLedger(RemoteDatabase server, LedgerId ledger) {
            try {
                return new AuditedLedger.Remote(server, AuditedLedger.Remote.head(server, ledger));
            } catch (IOException e) {
                return new AuditedLedger.Unreadable(e);
            }
        }

        private List<AuditResult> inDirectory(Path directory) {
            ShardDirectories shards = new ShardDirectories(directory, root().options());
            List<LedgerId> ledgers;
            try (BlockDb db = shards.open(0)) {
                ShardLayout layout = db.shard().layout();
                LedgerId own = db.engine().ledgerId();
                if (layout != null && !Objects.equals(layout.ledger(0), own)) {
                    throw new UsageException(directory + " is only one shard: give the data directory of the member");
                }
                ledgers = layout != null ? layout.ledgers() : own == null ? List.of() : List.of(own);
            } catch (IOException e) {
                ShardLayout layout = shards.layout();
                if (layout == null) {
                    return auditEach(keyring.ledgers(), (shard, ledger) -> unreadable(ledger, e));
                }
                ledgers = layout.ledgers();
            }
            return auditEach(ledgers, (shard, ledger) -> inShard(directory, shards, shard, ledger));
        }

        /**
         * Audits each ledger that {@code --key} names. A ledger that the database lacks is reported as changed, and a
         * ledger without a key as not audited.
         *
         * @param present the ledgers that the database has, in shard order
         */
        private List<AuditResult> auditEach(List<LedgerId> present, ShardAuditor action) {
            List<AuditResult> results = new ArrayList<>();
            for (LedgerId ledger : keyring.ledgers()) {
                int shard = present.indexOf(ledger);
                results.add(
                        shard >= 0
                                ? action.audit(shard, ledger)
                                : AuditResult.of(
                                        ledger,
                                        Verdict.CHANGED,
                                        "The database does not have the ledger of --key: it was replaced, or the key"
                                                + " belongs to another database"));
            }
            for (LedgerId ledger : present) {
                if (!keyring.ledgers().contains(ledger)) {
                    results.add(AuditResult.of(
                            ledger, Verdict.NOT_AUDITED, "Not audited: --key has no key of this ledger"));
                }
            }
            return results;
        }

        private AnchorAudit collect(AuditedLedger ledger, LedgerId id) {
            AnchorAudit audit;
            try {
                audit = new AnchorAudit(
                        ledger, keyring.of(id), rules, session().clock().instant(), messages());
            } catch (ProofException e) {
                throw new AssertionError("the keyring has named this ledger", e);
            }
            memories.forEach(memory -> audit.recall(memory, !full));
            evidence.collect(audit);
            audit.judge();
            return audit;
        }

        private AuditResult finish(AnchorAudit audit) {
            if (stampCa != null && memories.isEmpty()) {
                audit.lacksMemory("there is no home directory to remember them in. Set HOME");
            }
            memories.forEach(audit::remember);
            return audit.result();
        }

        private AuditResult unreadable(LedgerId ledger, IOException reason) {
            AnchorAudit audit = collect(new AuditedLedger.Unreadable(reason), ledger);
            if (reason instanceof CorruptionException) {
                reportCorruption(audit, reason.getMessage());
            }
            return finish(audit);
        }

        private AuditResult inShard(Path directory, ShardDirectories shards, int shard, LedgerId ledger) {
            if (!shards.held().contains(shard)) {
                return unreadable(ledger, new IOException("shard " + shard + " is not in this directory. Use --url"));
            }
            try (BlockDb db = shards.open(shard)) {
                AnchorAudit audit = collect(new AuditedLedger.Local(db, AnchorFiles.of(directory, ledger)), ledger);
                if (!audit.isConvicted()) {
                    verify(shards, shard, audit);
                }
                return finish(audit);
            } catch (IOException e) {
                return unreadable(ledger, e);
            }
        }

        /**
         * Verifies all files of a shard, and recomputes the anchored Merkle root from the blocks. The audit's earlier
         * comparisons took their roots from the Merkle tree file, which is only derived from the blocks and may not
         * match them.
         */
        private void verify(ShardDirectories shards, int shard, AnchorAudit audit) {
            Checkpoint anchored = audit.largest();
            List<RootClaim> claims = anchored == null
                    ? List.of()
                    : List.of(new RootClaim("the anchored checkpoint", anchored, List.of()));
            try (ProgressBar bar = new ProgressBar(session(), "Verifying")) {
                VerifyReport report =
                        shards.verify(shard, VerifyScope.ALL.withClaims(claims), (done, total, blocks) -> {
                            if (bar.due()) {
                                bar.showWithTimeLeft(done, total, "");
                            }
                        });
                if (!report.valid()) {
                    reportCorruption(audit, report.failures().get(0));
                }
            } catch (CorruptionException e) {
                reportCorruption(audit, e.getMessage());
            } catch (IOException e) {
                audit.unchecked("the files", e);
            }
        }

        private static void reportCorruption(AnchorAudit audit, @Nullable Object how) {
            audit.report(Verdict.CHANGED, "The files were changed or are damaged, see 'verify': " + how);
        }
    }
}
