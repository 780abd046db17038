package io.blockdb.proof.keys;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A key list: the public keys of all ledgers of a database, each with its signer and, if it is retired, the end of its
 * validity (LEDGER.md, section Key list). The list is not signed, so it must be distributed over a trusted channel,
 * like a public key. {@link #toString} returns its text:
 *
 * <pre>
 *   blockdb key list 1
 *   ledger ORIGIN
 *   key node1 VKEY until 5120 ROOT stolen
 *   key node1 VKEY
 *   key node2 VKEY
 * </pre>
 *
 * @param keys one or more keys, grouped by ledger
 */
public record KeyList(List<Key> keys) {
    private static final List<String> BEGINNING = List.of("blockdb", "key", "list");
    private static final String VERSION = "1";
    private static final Pattern NAME = Pattern.compile("[!-+\\--~]+");
    private static final Pattern SIZE = Pattern.compile("[1-9][0-9]{0,15}");
    private static final Pattern ROOT = Pattern.compile("[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=");

    /**
     * One key of the list, with its signer and validity.
     *
     * @param signer the signer's name, in printable ASCII without spaces and commas. All keys with the same name count
     *     once towards a threshold
     * @param key the public key
     * @param end where the key's validity ends; null if the key is current
     */
    public record Key(
            String signer, VerifierKey key, @Nullable KeyEnd end) {}

    /**
     * Creates a key list, and validates it.
     *
     * @throws IllegalArgumentException if the keys violate a rule of LEDGER.md, section Key list
     */
    public KeyList {
        keys = List.copyOf(keys);
        require(!keys.isEmpty(), "it has no key");
        Set<LedgerId> ledgers = new HashSet<>();
        Set<String> ids = new HashSet<>();
        Map<Long, Hash> roots = new HashMap<>();
        Origin origin = null;
        for (Key each : keys) {
            if (!each.key.origin().equals(origin)) {
                origin = each.key.origin();
                require(ledgers.add(origin.ledgerId()), "it names ledger " + origin.ledgerId() + " twice");
                ids.clear();
                roots.clear();
            }
            String id = each.key.keyId();
            require(NAME.matcher(each.signer).matches(), "the signer of key " + id + " has no valid name");
            require(ids.add(id), "it names key " + id + " twice");
            KeyEnd end = each.end;
            if (end != null) {
                require(
                        end.size() > 0 && end.size() <= EntryLeaf.NUMBER_MAX,
                        "the end of key " + id + " is not 1 to 2^53 - 1 blocks");
                Hash other = roots.put(end.size(), end.root());
                require(other == null || other.equals(end.root()), "it has two roots for " + end.size() + " blocks");
            }
        }
    }

    private static void require(boolean holds, String problem) {
        if (!holds) {
            throw new IllegalArgumentException(problem);
        }
    }

    /**
     * Returns whether a text begins with {@code blockdb key list}, which distinguishes a key list from plain verifier
     * keys.
     */
    public static boolean isKeyList(String text) {
        List<String> words = SavedText.keys(text);
        return words.size() >= BEGINNING.size()
                && words.subList(0, BEGINNING.size()).equals(BEGINNING);
    }

    /**
     * Parses a saved key list. Only the order of its words matters, so its lines may be wrapped or joined.
     *
     * @throws MalformedException if the text is not a valid key list
     */
    public static KeyList parse(String text) throws MalformedException {
        Deque<String> words = new ArrayDeque<>(SavedText.keys(text));
        try {
            for (String word : BEGINNING) {
                expect(words, word);
            }
            String version = next(words, "its version");
            require(
                    version.equals(VERSION),
                    "its version is " + version + ", and this program knows " + VERSION + ": use a newer one");
            List<Key> keys = new ArrayList<>();
            Set<Origin> origins = new HashSet<>();
            do {
                expect(words, "ledger");
                Origin origin = Origin.parse(next(words, "the origin of a ledger"));
                require(origins.add(origin), "it names ledger " + origin.ledgerId() + " twice");
                do {
                    keys.add(key(words, origin));
                } while ("key".equals(words.peek()));
            } while (!words.isEmpty());
            return new KeyList(keys);
        } catch (IllegalArgumentException | MalformedException e) {
            throw new MalformedException("the key list is not valid: " + e.getMessage());
        }
    }

    private static Key key(Deque<String> words, Origin origin) throws MalformedException {
        expect(words, "key");
        String signer = next(words, "the name of a signer");
        VerifierKey key = VerifierKey.parse(next(words, "a verifier key"));
        require(
                key.origin().equals(origin),
                "key " + key.keyId() + " belongs to ledger " + key.origin() + ", and is listed under " + origin);
        if (!accept(words, "until")) {
            return new Key(signer, key, null);
        }
        String size = next(words, "a number of blocks");
        require(SIZE.matcher(size).matches(), "expected a number of blocks after 'until', found '" + size + "'");
        String root = next(words, "a root");
        require(ROOT.matcher(root).matches(), "expected a root of 32 bytes in base64, found '" + root + "'");
        Hash hash = Hash.of(Base64.getDecoder().decode(root));
        return new Key(signer, key, new KeyEnd(Long.parseLong(size), hash, accept(words, "stolen")));
    }

    private static String next(Deque<String> words, String expected) {
        require(!words.isEmpty(), "expected " + expected + ", found its end");
        return words.remove();
    }

    private static void expect(Deque<String> words, String word) {
        String found = next(words, "'" + word + "'");
        require(found.equals(word), "expected '" + word + "', found '" + found + "'");
    }

    private static boolean accept(Deque<String> words, String word) {
        return word.equals(words.peek()) && words.remove(word);
    }

    /**
     * Creates the keyring for all ledgers of this list. It accepts only current keys; {@link Keyring#forThePast} adds
     * the retired ones.
     *
     * @param threshold how many distinct signers must have signed a checkpoint; the same for every ledger
     * @throws IllegalArgumentException if a ledger has fewer signers than the threshold
     */
    public Keyring keyring(int threshold) {
        Map<String, List<VerifierKey>> signers = new LinkedHashMap<>();
        Map<VerifierKey, KeyEnd> ends = new HashMap<>();
        for (Key each : keys) {
            signers.computeIfAbsent(each.key.origin() + " " + each.signer, unused -> new ArrayList<>())
                    .add(each.key);
            if (each.end != null) {
                ends.put(each.key, each.end);
            }
        }
        return Keyring.ofList(signers.values().stream().map(Signer::new).toList(), threshold, ends);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(String.join(" ", BEGINNING) + " " + VERSION + "\n");
        Origin origin = null;
        for (Key each : keys) {
            if (!each.key.origin().equals(origin)) {
                origin = each.key.origin();
                text.append("ledger " + origin + "\n");
            }
            text.append("key " + each.signer + " " + each.key);
            KeyEnd end = each.end;
            if (end != null) {
                text.append(" until " + end.size() + " ")
                        .append(Base64.getEncoder().encodeToString(end.root().toBytes()))
                        .append(end.stolen() ? " stolen" : "");
            }
            text.append('\n');
        }
        return text.toString();
    }
}
