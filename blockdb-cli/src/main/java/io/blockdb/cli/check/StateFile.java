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
 * Reads the pages of a saved proof of state, one at a time. A page ends where its object does, so mail
 * may have wrapped it and a program may have indented it.
 *
 * <p>Threading: one thread.
 */
final class StateFile implements Closeable {
    /** Enough for a page with the largest value. */
    private static final int PAGE_LENGTH_MAX = 16 << 20;

    /** A question takes a prefix of this length, whatever its bytes are. */
    private static final int PREFIX_LENGTH_MAX = 100;

    private static final Pattern CUT = Pattern.compile("\\{\"cut\":\"([0-9]{1,15}(?:\\.[0-9]{1,15}){1,63})\"}");

    private final Reader in;
    private final List<Bundle> bundles = new ArrayList<>();
    private final List<Receipt> receipts = new ArrayList<>();
    private boolean any;

    StateFile(ProofInput file) throws IOException {
        this.in = ProofInput.reader(file.reopen());
    }

    /** The cut of shards that the last line of a file names; null if it names none. */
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
     * The questions that a file may answer: about its only key, then about each prefix that its keys share, widest
     * first.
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

    /** The next page; null after the last. The bundles and receipts that follow the pages are kept. */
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

    /** The bundles of the late transactions, once the last page was read. */
    List<Bundle> bundles() {
        return bundles;
    }

    /** The receipts of their late entries, in their order. */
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
        if (any && text.chars().allMatch(c -> c == '>' || Character.isWhitespace(c))) {
            return null;
        }
        any = true;
        return text;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
