package io.blockdb.cli.check;

import io.blockdb.base.TableName;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateRoot;
import io.blockdb.text.TableNames;
import java.io.Closeable;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the pages of a state proof file, one at a time. Each page is one JSON object, and ends at its closing brace
 * rather than at a line break, so line wrapping and indentation do no harm.
 *
 * <p>Threading: not thread-safe.
 */
final class StateFile implements Closeable {
    /** The maximum length of a page in characters: enough for a page with the largest value. */
    private static final int PAGE_LENGTH_MAX = 16 << 20;

    /**
     * The longest prefix that {@link #likelyQuestions} tries, in bytes. A state query accepts any prefix up to this
     * length.
     */
    private static final int PREFIX_LENGTH_MAX = 100;

    private static final Pattern CUT = Pattern.compile("\\{\"cut\":\"([0-9]{1,15}(?:\\.[0-9]{1,15}){1,63})\"}");

    private final Reader in;
    private final List<Bundle> bundles = new ArrayList<>();
    private final List<Receipt> receipts = new ArrayList<>();
    private boolean readAnyObject;

    StateFile(ProofInput file) throws IOException {
        this.in = ProofInput.reader(file.reopen());
    }

    /**
     * Returns the cross-shard snapshot on a file's last line, as heights separated by dots, or null if the file names
     * none.
     */
    static @Nullable String cutOf(ProofInput file) throws IOException, MalformedException {
        String last = "";
        try (StateFile objects = new StateFile(file)) {
            for (String text; (text = objects.nextObject()) != null; ) {
                last = text;
            }
        }
        return cutIn(last);
    }

    /**
     * Returns the queries that a state proof might answer. If the proof has only one key, the queries for that key's
     * latest entry and history come first. Then follows a query for each prefix that all keys of the proof share,
     * shortest first.
     */
    static List<StateQuestion> likelyQuestions(ProofInput file, Keyring keyring)
            throws IOException, MalformedException, ProofException {
        TableName table = null;
        byte[] shared = null;
        boolean oneKey = true;
        try (StateFile pages = new StateFile(file)) {
            for (StateProof page; (page = pages.next()) != null; ) {
                if (table == null) {
                    table = tableOf(ReceiptVerifier.verify(page.receipt(), keyring.of(page.receipt())));
                }
                for (StateProof.Entry entry : page.entries()) {
                    byte[] key = EntryLeaf.parse(entry.leaf(), 0, entry.leaf().length)
                            .key();
                    int difference = shared == null ? -1 : Arrays.mismatch(shared, key);
                    oneKey &= difference < 0;
                    shared = difference < 0 ? key : Arrays.copyOf(key, difference);
                }
            }
        }
        if (table == null) {
            throw new MalformedException("it has no page");
        }
        List<StateQuestion> questions = new ArrayList<>();
        if (shared != null && oneKey) {
            questions.add(StateQuestion.key(table, shared));
            questions.add(StateQuestion.history(table, shared));
        }
        questions.add(StateQuestion.prefix(table, new byte[0]));
        for (int length = 1; shared != null && length <= Math.min(shared.length, PREFIX_LENGTH_MAX); length++) {
            questions.add(StateQuestion.prefix(table, Arrays.copyOf(shared, length)));
        }
        return questions;
    }

    private static TableName tableOf(ProvedEntry root) throws ProofException {
        if (!root.table().equals(StateRoot.TABLE)) {
            throw new ProofException(ProofException.Step.STATE, "its receipt does not show the root of a table");
        }
        return TableNames.parse(new String(root.key(), StandardCharsets.UTF_8));
    }

    private static @Nullable String cutIn(String object) {
        Matcher cut = CUT.matcher(object.replaceAll("[\\s>]", ""));
        return cut.matches() ? cut.group(1) : null;
    }

    /**
     * Returns the next page, or null after the last. The bundles and receipts that follow the pages are collected for
     * {@link #bundles()} and {@link #receipts()}.
     */
    @Nullable
    StateProof next() throws IOException, MalformedException {
        for (String text; (text = nextObject()) != null; ) {
            if (cutIn(text) != null) {
                if (nextObject() != null) {
                    throw new MalformedException("the cut must be the last line");
                }
                break;
            }
            byte[] json = text.getBytes(StandardCharsets.UTF_8);
            try {
                if (bundles.isEmpty()) {
                    return StateProof.parse(json);
                }
            } catch (MalformedException changed) {
                json = SavedText.json(text);
                if (!Bundle.isBundle(json)) {
                    return StateProof.parse(json);
                }
            }
            json = SavedText.json(text);
            if (Bundle.isBundle(json)) {
                bundles.add(Bundle.parse(json));
            } else {
                receipts.add(Receipt.parse(json));
            }
        }
        return null;
    }

    /**
     * Returns the bundles of late transactions. Such a transaction commits within the cross-shard snapshot, but one of
     * its shards writes the entries only after that shard's snapshot height. The list is complete once {@link #next}
     * has returned null.
     */
    List<Bundle> bundles() {
        return bundles;
    }

    /**
     * Returns the receipts for the entries that the transactions of {@link #bundles()} wrote after the cross-shard
     * snapshot, in the order of those bundles.
     */
    List<Receipt> receipts() {
        return receipts;
    }

    private @Nullable String nextObject() throws IOException, MalformedException {
        StringBuilder page = new StringBuilder();
        int depth = 0;
        boolean quoted = false;
        boolean escaped = false;
        for (int c; (c = in.read()) >= 0; ) {
            if (page.append((char) c).length() > PAGE_LENGTH_MAX) {
                throw new MalformedException("a page has more than " + PAGE_LENGTH_MAX + " characters");
            }
            quoted ^= c == '"' && !escaped;
            escaped = c == '\\' && !escaped;
            depth += !quoted && c == '{' ? 1 : 0;
            if (!quoted && c == '}' && --depth == 0) {
                break;
            }
        }
        String text = page.toString();
        if (readAnyObject && text.chars().allMatch(c -> c == '>' || Character.isWhitespace(c))) {
            return null;
        }
        readAnyObject = true;
        return text;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
