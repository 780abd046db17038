package io.blockdb.cli.proofs;

import io.blockdb.proof.Bundle;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.StateProof;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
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

    private static final Pattern CUT = Pattern.compile("\\{\"cut\":\"([0-9]{1,15}(?:\\.[0-9]{1,15}){1,63})\"}");

    private final Reader in;
    private final List<Bundle> bundles = new ArrayList<>();
    private final List<Receipt> receipts = new ArrayList<>();
    private boolean any;

    StateFile(Path file) throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new IOException(file + " is not a plain file: save the proof in one first");
        }
        Charset charset;
        try (InputStream start = new FileInputStream(file.toFile())) {
            charset = SavedText.charset(start.readNBytes(2));
        }
        this.in = new BufferedReader(new InputStreamReader(new FileInputStream(file.toFile()), charset));
    }

    /** The cut of shards that the last line of a file names; null if it names none. */
    static @Nullable String cutOf(Path file) throws IOException, MalformedException {
        String last = "";
        try (StateFile objects = new StateFile(file)) {
            for (String text; (text = objects.nextObject()) != null; ) {
                last = text;
            }
        }
        return cutIn(last);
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
