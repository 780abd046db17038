package io.blockdb.cli.proofs;

import io.blockdb.anchors.AnchorBucket;
import io.blockdb.anchors.AnchorFiles;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.bucket.Buckets;
import io.blockdb.cli.frame.BaseCommand;
import io.blockdb.cli.frame.RemoteShards;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.proofs.AuditResult.Verdict;
import io.blockdb.cli.remote.AnchorCalls;
import io.blockdb.cli.remote.RemoteDatabase;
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
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code audit}: holds the database against what its anchors have. */
@Command(
        name = "audit",
        description = "Check the history against the checkpoints that the anchors have.",
        footer = {
            "",
            "Needs only the right to read, and the public keys. A directory is also verified byte by byte. A",
            "server must prove that its ledger continues each checkpoint. With shards, --key needs the keys of",
            "all. Exit code 1: the history was changed, or an anchor proves nothing or is late. Exit code 3: the",
            "audit is not complete.",
            "",
            "Examples:",
            "  blockdb-cli audit --key blockdb.vkey --bucket s3://audit/db",
            "  blockdb-cli audit --key blockdb.vkey --stamp-ca authority.pem --max-age 2h",
            "  blockdb-cli audit --key blockdb.vkey --checkpoint monday.note --output json"
        })
public final class AuditCommand extends BaseCommand {
    @Mixin
    private TrustedKeys keys = new TrustedKeys();

    @Option(
            names = "--bucket",
            paramLabel = "URL",
            description = "Read all versions of all checkpoints in this bucket, as anchors.bucket names it.")
    private @Nullable String bucket;

    @Option(
            names = "--stamp-ca",
            paramLabel = "FILE",
            description = "Check the time stamps against the root certificates in this PEM file.")
    private @Nullable Path stampCa;

    @Option(
            names = "--witnesses",
            paramLabel = "FILE",
            description =
                    "Check the cosignatures. FILE is a tlog-policy, or lists the keys of witnesses that must all have signed.")
    private @Nullable String policy;

    @Option(
            names = "--ask",
            paramLabel = "URL",
            description =
                    "With --witnesses: also ask the witness at this address for its newest checkpoint. Can be given several times.")
    private List<URI> asked = new ArrayList<>();

    @Option(
            names = "--checkpoint",
            paramLabel = "FILE",
            description = "A checkpoint that you kept. Can be given several times.")
    private List<String> checkpoints = new ArrayList<>();

    @Option(
            names = "--max-age",
            paramLabel = "TIME",
            description = "Fail if an anchor lacks blocks and has taken nothing for this long; default: 1d.")
    private String maxAge = "1d";

    @Override
    protected List<OutputFormat> formats() {
        return SENTENCE;
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        Keyring keyring = keys.keyring(messages());
        List<AuditResult> results = new Run(keyring, evidence(keyring), due()).all();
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

    private Instant due() {
        try {
            return session().clock().instant().minusSeconds(TimeToLive.parse(maxAge));
        } catch (UsageException e) {
            throw new UsageException("--max-age: expected a time such as 90s, 10m, 2h or 7d, found '" + maxAge + "'");
        }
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
        AuditResult audit(int shard, LedgerId ledger) throws IOException;
    }

    /** The audit of all ledgers. */
    private final class Run {
        private final Keyring keyring;
        private final AnchorEvidenceCollector evidence;
        private final Instant due;

        Run(Keyring keyring, AnchorEvidenceCollector evidence, Instant due) {
            this.keyring = keyring;
            this.evidence = evidence;
            this.due = due;
        }

        List<AuditResult> all() throws IOException {
            RemoteDatabase server = RemoteShards.serverOf(database());
            if (server != null) {
                List<Checkpoint> heads = server.execute(AnchorCalls.heads());
                return each(
                        heads.stream().map(head -> head.origin().ledgerId()).toList(),
                        (shard, ledger) -> audit(new AuditedLedger.Remote(server, heads.get(shard)), ledger));
            }
            Path directory = Objects.requireNonNull(database().directory());
            ShardDirectories shards = new ShardDirectories(directory, root().options());
            List<LedgerId> ledgers;
            try (BlockDb db = shards.open(0)) {
                ShardLayout layout = db.shard().layout();
                LedgerId own = db.engine().ledgerId();
                if (layout != null && !Objects.equals(layout.ledger(0), own)) {
                    throw new UsageException(directory + " is only one shard: give the data directory of the member");
                }
                ledgers = layout != null ? layout.ledgers() : own == null ? List.of() : List.of(own);
            } catch (CorruptionException e) {
                return List.of(damaged(keyring.ledgers().get(0), e.getMessage()));
            }
            return each(ledgers, (shard, ledger) -> inDirectory(directory, shards, shard, ledger));
        }

        /** The keys say which ledgers there must be, and the database says which there are. */
        private List<AuditResult> each(List<LedgerId> present, ShardAuditor action) throws IOException {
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

        private AuditResult audit(AuditedLedger ledger, LedgerId id) throws IOException {
            try {
                AnchorAudit audit = new AnchorAudit(ledger, keyring.of(id), messages());
                evidence.collect(audit);
                return audit.finish(due);
            } catch (ProofException e) {
                throw new AssertionError("the keyring has named this ledger", e);
            }
        }

        /** The tree and the index are derived files, so the blocks themselves must give the root as well. */
        private AuditResult inDirectory(Path directory, ShardDirectories shards, int shard, LedgerId ledger)
                throws IOException {
            if (!shards.held().contains(shard)) {
                return AuditResult.of(
                        ledger,
                        Verdict.NOT_AUDITED,
                        "Not audited: shard " + shard + " is not in this directory. Use --url");
            }
            try {
                AuditResult result;
                try (BlockDb db = shards.open(shard)) {
                    result = audit(new AuditedLedger.Local(db, AnchorFiles.of(directory, ledger)), ledger);
                }
                AuditResult.DatedCheckpoint last = result.last();
                if (last == null || result.verdict() == Verdict.CHANGED) {
                    return result;
                }
                VerifyReport report = verify(shards, shard, last.checkpoint());
                return report.valid()
                        ? result
                        : damaged(ledger, report.failures().get(0));
            } catch (CorruptionException e) {
                return damaged(ledger, e.getMessage());
            }
        }

        private VerifyReport verify(ShardDirectories shards, int shard, Checkpoint anchored) throws IOException {
            RootClaim claim = new RootClaim("the anchored checkpoint", anchored, List.of());
            try (ProgressBar bar = new ProgressBar(session(), "Verifying")) {
                return shards.verify(shard, VerifyScope.ALL.withClaims(List.of(claim)), (done, total, blocks) -> {
                    if (bar.due()) {
                        bar.showWithTimeLeft(done, total, "");
                    }
                });
            }
        }

        private static AuditResult damaged(LedgerId ledger, @Nullable Object how) {
            return AuditResult.of(
                    ledger, Verdict.CHANGED, "The files were changed or are damaged, see 'verify': " + how);
        }
    }
}
