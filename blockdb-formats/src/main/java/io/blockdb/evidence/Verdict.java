package io.blockdb.evidence;

import static io.blockdb.evidence.Headline.count;
import static io.blockdb.evidence.Headline.date;

import io.blockdb.base.LedgerId;
import io.blockdb.evidence.Claim.Word;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.service.Cut;
import io.blockdb.service.Recording;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rates the four {@link Claim}s of a valid evidence file as proved, signed or open, as docs/internals/verdict.md
 * specifies. A claim is open until evidence establishes it. Every display prints this result, and adds no judgement of
 * its own.
 *
 * <p>Immutable.
 */
public final class Verdict {
    /** The disclaimer about what no evidence file proves. A display prints it once, at the end. */
    public static final String LIMITS =
            "The names of authors, the work of filters and the date of the file are the server's word."
                    + " The file says nothing about later writes, and its shards may show different moments.";

    /**
     * The claims that determine the file's overall {@link Mark}. Not rewritten is excluded, because it depends on the
     * reader's own checkpoint or witnesses.
     */
    private static final List<Claim> OF_THE_FILE = List.of(Claim.GENUINE, Claim.COMPLETE, Claim.RECORDED);

    private final Evidence evidence;
    private final Headline dates;
    private final FilterText filters;
    private final String subject;
    private final Map<Claim, Finding> findings = new EnumMap<>(Claim.class);

    /** The overall rating of the claims Genuine, Complete and Recorded, with which the headline begins. */
    public enum Mark {
        /** The check mark: each of the three claims has its strongest possible rating. */
        TICK("✓"),
        /** No claim is open, but one that could be proved is only signed. */
        SIGNED("Signed:"),
        /** A claim is open only because the file's format predates recording gaps. */
        OLD("Valid, but its format does not tell of breaks:"),
        OPEN("Open:");

        private final String prefix;

        Mark(String prefix) {
            this.prefix = prefix;
        }
    }

    /**
     * The reasons for one claim's rating, with their texts. <i>Grounds</i> support the claim, and <i>limits</i> cap its
     * rating.
     */
    private static final class Finding {
        private final Map<Reason, String> grounds = new LinkedHashMap<>();
        private final Map<Reason, String> limits = new LinkedHashMap<>();

        /** Adds a reason that supports the claim. A claim without such a ground stays open. */
        void establish(Reason reason, Object... details) {
            grounds.put(reason, reason.text(details));
        }

        void limit(Reason reason, Object... details) {
            limits.put(reason, reason.text(details));
        }

        Word word() {
            return grounds.isEmpty()
                    ? Word.OPEN
                    : Stream.concat(grounds.keySet().stream(), limits.keySet().stream())
                            .map(Reason::word)
                            .min(Comparator.naturalOrder())
                            .orElseThrow();
        }

        /**
         * Returns the reasons to display: all limits, and the grounds that match the final rating. A stronger ground
         * that a limit has overruled would read like an assurance.
         */
        Map<Reason, String> shown() {
            Map<Reason, String> shown = new LinkedHashMap<>(grounds);
            shown.keySet().removeIf(reason -> reason.word() != word());
            shown.putAll(limits);
            return shown;
        }
    }

    private Verdict(Evidence evidence, Map<LedgerId, Long> covered) throws IOException {
        this.evidence = evidence;
        this.dates = new Headline(evidence);
        this.filters = FilterText.of(evidence);
        this.subject = dates.text(filters);
        findings.put(Claim.GENUINE, genuine());
        findings.put(Claim.COMPLETE, complete());
        findings.put(Claim.RECORDED, recorded());
        findings.put(Claim.NOT_REWRITTEN, notRewritten(covered));
        assert word(Claim.COMPLETE) != Word.PROVED || evidence.complete()
                : "Complete is proved although a part has no proof of completeness";
        assert word(Claim.RECORDED) != Word.PROVED : "Recorded is proved although only the seal vouches for it";
    }

    /**
     * Computes the verdict of a checked evidence file.
     *
     * @param covered for each ledger, the block count of a checkpoint that the reader has kept, or that the required
     *     witnesses have cosigned. The caller must have checked that it is consistent with the file's history
     */
    public static Verdict of(Evidence evidence, Map<LedgerId, Long> covered) throws IOException {
        return new Verdict(evidence, covered);
    }

    private Finding genuine() {
        Finding finding = new Finding();
        List<Evidence.Revision> revisions = evidence.revisions();
        finding.establish(Reason.RECEIPTS, count(revisions.size(), "entry"));
        long withheld = revisions.stream().filter(Evidence.Revision::isWithheld).count();
        if (withheld > 0) {
            finding.limit(Reason.WITHHELD, count(withheld, "value"));
        }
        if (evidence.unlinked()) {
            finding.limit(Reason.UNLINKED);
        }
        return finding;
    }

    private Finding complete() {
        Finding finding = new Finding();
        if (evidence.complete()) {
            boolean all =
                    evidence.parts().stream().allMatch(part -> part.coverage().proves() == Coverage.Proves.WRITES);
            finding.establish(
                    all ? Reason.WRITES : Reason.CORRECTIONS, filters.namesKinds() ? "such " : "", lastBlocks());
            if (sealers(KeyEnd::stolen).isEmpty()) {
                Answer answer = evidence.answer();
                boolean isLog = answer != null && answer.question().kind() == EvidenceQuestion.Kind.LOG;
                finding.establish(Reason.ERASURES, isLog ? "" : "and expiries ");
            }
        } else {
            signedComplete(finding);
            noteRetiredKeys(finding);
        }
        if (dates.endsEarly()) {
            finding.limit(Reason.EARLY, date(dates.reach()));
        }
        if (evidence.unlinked()) {
            finding.limit(Reason.UNLINKED);
        }
        if (!evidence.complete()) {
            noteStolenKeys(finding);
        }
        return finding;
    }

    private void signedComplete(Finding finding) {
        Answer answer = evidence.answer();
        if (answer != null && answer.signers() > 0) {
            finding.establish(
                    Reason.COUNTED,
                    answer.shown(),
                    count(answer.counted(), "write"),
                    count(answer.signers(), "signer"));
        } else {
            finding.establish(Reason.SEALED);
        }
        boolean filtered = answer != null
                && (answer.question().kind() == EvidenceQuestion.Kind.FIND
                        || !answer.question().filters().isEmpty());
        finding.limit(filtered ? Reason.FILTERED : Reason.NO_TOTALS);
    }

    private Finding recorded() {
        Finding finding = new Finding();
        Recording recording = evidence.recording();
        if (recording == null) {
            finding.limit(Reason.OLD_FORMAT);
        } else {
            noteRetiredKeys(finding);
            List<Recording.Span> breaks = dates.breaks(recording);
            if (breaks.isEmpty()) {
                finding.establish(Reason.UNBROKEN, origin(recording.source()), date(until()));
            } else {
                // For an outbox, name the source as well: even outside the gaps, the file has only what the application
                // reported.
                finding.limit(
                        Reason.BREAK,
                        recording.source() == Recording.Source.OUTBOX ? origin(recording.source()) : "",
                        breaks.stream()
                                .map(span -> span(span, recording.source()))
                                .collect(Collectors.joining(", and ")));
            }
        }
        noteStolenKeys(finding);
        return finding;
    }

    private static String origin(Recording.Source source) {
        return switch (source) {
            case DIRECT -> "";
            case POSTGRESQL -> "from PostgreSQL, ";
            case OUTBOX -> "from an outbox, which has only the changes that the application reported, ";
        };
    }

    /**
     * Describes a recording gap. A relay records withheld edits under the kind "gap" too, because released checkers
     * reject unknown kinds.
     */
    private static String span(Recording.Span span, Recording.Source source) {
        boolean ofRelay = source == Recording.Source.OUTBOX && span.kind() == Recording.Kind.GAP;
        return (span.from() == 0 ? "" : "from " + date(span.from()) + " ") + "until "
                + (span.until() == 0 ? "now" : date(span.until())) + " ("
                + span.kind().cause() + (ofRelay ? ", or edits were withheld after an erasure" : "") + ")";
    }

    private Finding notRewritten(Map<LedgerId, Long> covered) {
        Finding finding = new Finding();
        ToLongFunction<Checkpoint> kept =
                head -> covered.getOrDefault(head.origin().ledgerId(), 0L);
        if (!allNeedLessThan(Checkpoint::treeSize)) {
            // The part relies on a block beyond its own checkpoint. The reader's checkpoint was compared only with that
            // one, so it cannot vouch for the block.
            finding.limit(Reason.LATE_ROOT);
        } else if (allNeedLessThan(kept)) {
            finding.establish(Reason.CHECKPOINT, cut(Coverage::needed), distance(kept));
        } else {
            finding.limit(Reason.NO_CHECKPOINT, cut(Coverage::needed));
        }
        return finding;
    }

    /**
     * Returns the text that says how many blocks the reader's checkpoints extend beyond the result, or the empty string
     * if none. An unaltered old copy is consistent with every later checkpoint, so this distance reveals its age. It is
     * measured from the end of the result, because the file's own checkpoint may be much newer.
     */
    private String distance(ToLongFunction<Checkpoint> kept) {
        long blocks = evidence.parts().stream()
                .mapToLong(part -> kept.applyAsLong(part.beginning().head())
                        - part.coverage().end())
                .sum();
        return blocks == 0
                ? ""
                : ", and lies " + count(blocks, "block")
                        + " beyond the file, which says nothing about writes after block " + lastBlocks();
    }

    /** Returns the height of the last block in each ledger that the claim Complete covers. */
    private Cut lastBlocks() {
        return cut(coverage -> coverage.end() - 1);
    }

    private boolean allNeedLessThan(ToLongFunction<Checkpoint> blocks) {
        return evidence.parts().stream()
                .allMatch(part -> part.coverage().needed()
                        < blocks.applyAsLong(part.beginning().head()));
    }

    private void noteRetiredKeys(Finding finding) {
        String retired = sealers(end -> true);
        if (!retired.isEmpty() && sealers(KeyEnd::stolen).isEmpty()) {
            finding.limit(Reason.RETIRED, retired);
        }
    }

    private void noteStolenKeys(Finding finding) {
        String stolen = sealers(KeyEnd::stolen);
        if (!stolen.isEmpty()) {
            finding.limit(Reason.STOLEN, stolen);
        }
    }

    /**
     * Returns the comma-separated ids of the retired keys that sealed a part and whose retirement matches the
     * predicate. Empty if there are none.
     */
    private String sealers(Predicate<KeyEnd> ended) {
        return evidence.parts().stream()
                .filter(part -> part.keyEnd() != null && ended.test(part.keyEnd()))
                .map(part -> part.sealedBy().keyId())
                .collect(Collectors.joining(", "));
    }

    private Cut cut(ToLongFunction<Coverage> height) {
        return new Cut(evidence.parts().stream()
                .map(part -> height.applyAsLong(part.coverage()))
                .toList());
    }

    private Finding finding(Claim claim) {
        return Objects.requireNonNull(findings.get(claim));
    }

    public Word word(Claim claim) {
        return finding(claim).word();
    }

    public List<Reason> reasons(Claim claim) {
        return List.copyOf(finding(claim).shown().keySet());
    }

    private String text(Claim claim) {
        return (claim == Claim.COMPLETE ? filters.inClaim() : "")
                + String.join("; ", finding(claim).shown().values());
    }

    public Mark mark() {
        if (OF_THE_FILE.stream().allMatch(claim -> word(claim) == claim.best())) {
            return Mark.TICK;
        }
        List<Claim> open =
                OF_THE_FILE.stream().filter(claim -> word(claim) == Word.OPEN).toList();
        if (open.isEmpty()) {
            return Mark.SIGNED;
        }
        return open.stream().allMatch(claim -> reasons(claim).equals(List.of(Reason.OLD_FORMAT)))
                ? Mark.OLD
                : Mark.OPEN;
    }

    /**
     * Returns the time after which the claims hold, in microseconds since the Unix epoch, or null if they hold from the
     * beginning.
     */
    public @Nullable Long from() {
        return dates.from();
    }

    /**
     * Returns the time up to which the claims hold, in microseconds since the Unix epoch, or 0 if the file shows none.
     */
    public long until() {
        return dates.until();
    }

    /**
     * Returns the verdict's first line: the overall mark, the table, the dates and a summary of the result. The table's
     * name is not escaped.
     */
    public String headline() {
        return mark().prefix + " " + subject;
    }

    /** Returns one indented line for each claim, with its name, rating and reasons. */
    public List<String> lines() {
        return Stream.of(Claim.values())
                .map(claim -> "  %-15s%-8s%s".formatted(claim.title(), word(claim), text(claim)))
                .toList();
    }

    /**
     * Returns the values of the JSON field {@code unproved}. A recording gap also yields {@code complete}, so that a
     * script which reads only this field notices the gap.
     */
    public List<String> unproved() {
        List<String> words = new ArrayList<>();
        if (evidence.unlinked()
                || reasons(Claim.RECORDED).contains(Reason.STOLEN)
                || reasons(Claim.COMPLETE).contains(Reason.RETIRED)) {
            words.add("retired-key");
        }
        if (word(Claim.COMPLETE) != Word.PROVED || reasons(Claim.RECORDED).contains(Reason.BREAK)) {
            words.add("complete");
        }
        if (reasons(Claim.GENUINE).contains(Reason.WITHHELD)) {
            words.add("withheld");
        }
        return words;
    }

    /** Returns the claims as a JSON object, each with its rating, reasons and text. */
    public String claimsJson() throws IOException {
        return EvidenceLineBuffer.object(json -> {
            for (Claim claim : Claim.values()) {
                json.writeObjectFieldStart(claim.name().toLowerCase(Locale.ROOT));
                json.writeStringField("word", word(claim).toString());
                json.writeArrayFieldStart("reasons");
                for (Reason reason : reasons(claim)) {
                    json.writeString(reason.toString());
                }
                json.writeEndArray();
                json.writeStringField("text", text(claim));
                json.writeEndObject();
            }
        });
    }
}
