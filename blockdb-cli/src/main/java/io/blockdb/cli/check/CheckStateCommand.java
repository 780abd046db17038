package io.blockdb.cli.check;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.client.trust.LateRows;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.BundleVerifier;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedState;
import io.blockdb.proof.ProvedTransaction;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StatePages;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.evidence.ProvedMoment;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The {@code check-state} command, which verifies offline that a state proof answers the query that the user specifies.
 */
@Command(
        name = "check-state",
        description = "Check a state proof (latest value, non-inclusion, completeness) offline.",
        footer = {
            "",
            "FILE is written by the --proof option of get, history or scan. Specify the query that the proof must",
            "answer with --get, --history, --prefix, or --from and --to; the default is all keys. Use the same --at",
            "as in the original command. For a sharded database, --key must include a key for each shard.",
            "",
            "Exit code 0: the proof is valid, even if it shows that the key is absent. Exit code 1: the proof is",
            "invalid or answers a different query. Exit code 3: the file could not be read.",
            "",
            "Examples:",
            "  blockdb-cli check-state march.jsonl --key blockdb.vkey --table payments --prefix 2026-03/",
            "  blockdb-cli check-state title.jsonl --key blockdb.vkey --table titles --get parcel/7 --at 9120"
        })
public final class CheckStateCommand extends RecordsCommand {
    @Parameters(index = "0", paramLabel = "FILE", description = "The proof file, with one page per line.")
    private String file;

    @Mixin
    private TrustedKeys keys;

    @Mixin
    private TableOption table;

    @Mixin
    private StateQuestionOptions asked;

    public CheckStateCommand() {}

    CheckStateCommand(String file, TrustedKeys keys, TableOption table, StateQuestionOptions asked) {
        this.file = file;
        this.keys = keys;
        this.table = table;
        this.asked = asked;
    }

    @Override
    protected OutputFormat usualFormat() {
        return OutputFormat.TABLE;
    }

    @Override
    public Integer call() throws IOException {
        try (ProofInput input = new ProofInput(session(), file)) {
            return check(input, List.of(), false);
        }
    }

    /**
     * Verifies a state proof, prints its rows and the verdict, and returns the exit code.
     *
     * @param infer whether to infer the query from the file, instead of taking it from the options
     */
    int check(ProofInput input, List<GrowthProof> proofs, boolean infer) throws IOException {
        OutputFormat format = format();
        StateQuestion question = asked.question(table.toRead());
        RetiredKeys retired = new RetiredKeys(session(), keys, proofs);
        Keyring keyring = retired.keyring();
        StateRows answer;
        List<ProvedState> ends;
        try {
            List<Long> heights =
                    asked.at().isEmpty() ? StateQuestionOptions.heights("--at", StateFile.cutOf(input)) : asked.at();
            if (infer) {
                question = inferQuestion(input, heights, keyring);
            }
            answer = new StateRows(question, session().clock().instant(), false);
            // Read the file twice, first to verify and then to print. No row may be printed unless the whole proof is
            // valid, and the rows may not fit in memory.
            LateRows late = new LateRows(question);
            ends = read(input, question, heights, keyring, answer, revision -> {}, late);
            if (answer.count() > 0 || !late.isEmpty() || format != OutputFormat.TABLE) {
                StateRows again = new StateRows(question, session().clock().instant(), false);
                try (Rows rows = Rows.of(format, session(), StateRows.COLUMNS)) {
                    ends = read(
                            input,
                            question,
                            heights,
                            keyring,
                            again,
                            revision -> rows.add(again.cells(revision)),
                            late);
                }
                answer = again;
            }
            retired.noteOlderKeys(ends.stream().map(ProvedState::checkpoint).toList());
        } catch (MalformedException e) {
            throw ProofFile.unreadable(file, "a state proof", e);
        } catch (ProofException e) {
            messages()
                    .line(messages().style().bad("✗") + " The proof is not valid"
                            + (infer ? "" : " for this question"));
            messages()
                    .line("  "
                            + Text.printable(
                                    e.step() + ": " + retired.explained(e).reason()));
            return ExitCode.NO;
        }
        String ledgers = ends.stream()
                .map(end -> end.checkpoint().origin().toString())
                .collect(Collectors.joining(", ", "  Ledger: ", ""));
        String limits = (infer
                        ? "  Question: " + StateQuestionOptions.written(question)
                                + " (taken from the file: see that it is yours)\n"
                        : "")
                + "  " + answer.notProved(ends);
        String claim = retired.areProved() ? "" : "\n  The key says: " + answer.sentence(ends);
        if (format == OutputFormat.TABLE) {
            out().line(retired.verdict(session().style(), answer.sentence(ends)) + claim);
            out().line(ledgers);
            out().line(limits);
        } else {
            out().flush();
            messages().line(retired.verdict(messages().style(), answer.sentence(ends)) + claim);
            messages().line(limits);
        }
        return ExitCode.DONE;
    }

    /**
     * Infers a state proof's query, which the proof does not store. Tries the queries that its keys suggest, and
     * returns the first for which the whole proof verifies.
     */
    private StateQuestion inferQuestion(ProofInput input, List<Long> heights, Keyring keyring)
            throws IOException, MalformedException, ProofException {
        for (StateQuestion question : StateFile.likelyQuestions(input, keyring)) {
            try {
                StateRows rows = new StateRows(question, session().clock().instant(), false);
                List<ProvedState> unused =
                        read(input, question, heights, keyring, rows, revision -> {}, new LateRows(question));
                return question;
            } catch (ProofException e) {
                if (e.step() != ProofException.Step.STATE) {
                    throw e;
                }
            }
        }
        throw new UsageException(
                input.name() + " is a state proof, but its query cannot be inferred from its keys. It covers an absent"
                        + " key, a range or another block, or it was changed. Nothing is proved yet: specify the"
                        + " query with --table and --get, --history, --prefix, or --from and --to; for the past,"
                        + " add --at");
    }

    private List<ProvedState> read(
            ProofInput input,
            StateQuestion question,
            List<Long> heights,
            Keyring keyring,
            StateRows rows,
            StateRows.Visitor visitor,
            LateRows late)
            throws IOException, MalformedException, ProofException {
        boolean lateEntriesLoaded = !late.isEmpty();
        List<Long> minHeights = asked.atLeast();
        Map<LedgerId, StateQuestion> questions = new HashMap<>();
        StatePages pages = new StatePages(ledger -> Objects.requireNonNull(questions.get(ledger)), keyring);
        try (StateFile proofs = new StateFile(input)) {
            for (StateProof proof; (proof = proofs.next()) != null; ) {
                session().cancellation().check();
                // Take the shard number from the table root that the page states. That root is not verified yet, but
                // the page is checked against it below, so a false shard number fails there.
                StateRoot root = statedRoot(proof);
                if (asked.at().isEmpty() && !heights.isEmpty() && heights.size() != root.shards()) {
                    throw new ProofException(
                            ProofException.Step.MOMENT,
                            "the file's cut has " + heights.size() + " heights for " + root.shards() + " shards");
                }
                long blocks = StateRows.blocks("--at", heights, question, root.shard(), root.shards());
                long minBlocks = StateRows.blocks("--at-least", minHeights, question, root.shard(), root.shards());
                questions.putIfAbsent(
                        keyring.of(proof.receipt()).origin().ledgerId(),
                        (blocks < 0 ? question : question.at(blocks)).atLeast(Math.max(0, minBlocks)));
                for (ProvedRevision revision : late.merge(pages.add(proof))) {
                    rows.add(revision, visitor);
                }
            }
            List<ProvedState> ends = pages.finish();
            if (!lateEntriesLoaded) {
                addLate(proofs, ends, heights, keyring, late);
            }
            return ends;
        }
    }

    /**
     * Verifies the bundles and receipts that follow the pages, and adds their entries to {@code late} for the next pass
     * over the file. These entries belong to <i>late</i> transactions. Such a transaction commits within the
     * cross-shard snapshot, but one of its shards writes the entries only after that shard's snapshot height.
     */
    private static void addLate(
            StateFile proofs, List<ProvedState> ends, List<Long> heights, Keyring keyring, LateRows late)
            throws ProofException {
        Map<LedgerId, Long> cut = new HashMap<>();
        ends.forEach(end -> cut.put(end.checkpoint().origin().ledgerId(), end.at() - 1));
        Iterator<Receipt> receipts = proofs.receipts().iterator();
        for (Bundle bundle : proofs.bundles()) {
            ProvedTransaction transaction = BundleVerifier.verify(bundle, keyring);
            ProvedTransaction.Part home = transaction.parts().get(0);
            if (!cut.containsKey(home.ledger())) {
                cut.put(
                        home.ledger(),
                        heightOf(home, heights, ends.get(0).root().shards()));
            }
            for (ProvedMoment.LateEntry entry : ProvedMoment.lateEntries(cut, transaction)) {
                if (late.asks(entry)) {
                    if (!receipts.hasNext()) {
                        throw new ProofException(ProofException.Step.MOMENT, "the receipt of a late entry is missing");
                    }
                    Receipt receipt = receipts.next();
                    late.add(entry, ReceiptVerifier.verify(receipt, keyring.of(receipt)));
                }
            }
        }
    }

    /**
     * Returns the cross-shard snapshot's height in a transaction's home shard, the shard that stores the commit record.
     * This is for files that have no page of that shard, so the shard's number is derived from the keys that the
     * transaction wrote there.
     */
    private static long heightOf(ProvedTransaction.Part home, List<Long> heights, long shards) throws ProofException {
        for (EntryLeaf entry : home.entries()) {
            if (heights.size() == shards && !entry.table().isSystem()) {
                return heights.get(ShardLayout.shardOf(entry.table(), entry.key(), heights.size()));
            }
        }
        throw new ProofException(
                ProofException.Step.MOMENT,
                "another shard has decided a transaction of the proof: give --at a height for each shard, or leave it out");
    }

    private static StateRoot statedRoot(StateProof proof) throws ProofException {
        byte[] value = proof.receipt().value();
        try {
            return StateRoot.parse(value == null ? new byte[0] : value);
        } catch (MalformedException e) {
            throw new ProofException(ProofException.Step.STATE, e.getMessage());
        }
    }
}
