package io.blockdb.system.verdict;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.blockdb.base.Hash;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.Sha256;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.evidence.EntryCount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;

/** Has all private keys. It edits the lines of a true file, and signs counts and seals again. */
record Forger(Owner owner, Random random) {
    enum Edit {
        /** With its proofs of state, and a count that fits. */
        DROP_RECORD,
        DROP_NEWEST_WRITE,
        /** Also the proofs that would show it. */
        DROP_WRITE_AND_PROOFS,
        DROP_LINE,
        SWAP_LINES,
        /** For the line of the same kind in another file. */
        REPLACE_LINE,
        WITHHOLD_VALUE,
        HIDE_BREAKS
    }

    Path forge(Path file, Edit edit, Path other) throws Exception {
        String text = Files.readString(file);
        List<String> parts = parts(file);
        int chosen = random.nextInt(parts.size());
        for (int shard = 0; shard < parts.size(); shard++) {
            if (shard == chosen || edit == Edit.HIDE_BREAKS) {
                List<String> lines = new ArrayList<>(parts.get(shard).lines().toList());
                Checkpoint head = note(lines.get(0), "checkpoint");
                SigningKey key = signerOf(note(lines.remove(lines.size() - 1), "seal"));
                lowerCount(lines, apply(edit, lines, parts(other).get(shard)), head, key);
                String data = String.join("\n", lines) + "\n";
                Checkpoint seal = head.seal(
                        Hash.of(Sha256.create().digest(data.getBytes(UTF_8))), key.verifierKey(head.origin()), key);
                text = text.replace(parts.get(shard), data + line("seal", seal) + "\n");
            }
        }
        return owner.saved(edit + ".html", text);
    }

    /** Returns how many writes of the period it has dropped. */
    private long apply(Edit edit, List<String> lines, String other) throws Exception {
        List<String> entries = ofKind(lines, "record");
        List<String> dropped = List.of();
        String newest = entries.isEmpty() ? "" : entries.get(entries.size() - 1);
        // The first line has the question, which the auditor compares.
        int any = random.nextInt(1, lines.size());
        switch (edit) {
            case DROP_RECORD -> {
                dropped = entries.stream()
                        .filter(each -> keyOf(each).equals(keyOf(newest)))
                        .toList();
                dropStates(
                        lines,
                        entries.stream().map(Forger::keyOf).distinct().sorted().toList(),
                        keyOf(newest));
            }
            case DROP_NEWEST_WRITE, DROP_WRITE_AND_PROOFS -> {
                dropped = entries.stream().filter(newest::equals).toList();
                if (edit == Edit.DROP_WRITE_AND_PROOFS) {
                    lines.removeIf(each -> !kindOf(each).matches("evidence|start|source|record|listed|author|count"));
                }
            }
            case DROP_LINE -> lines.remove(any);
            case SWAP_LINES -> Collections.swap(lines, any, random.nextInt(lines.size()));
            case REPLACE_LINE ->
                ofKind(other.lines().toList(), kindOf(lines.get(any))).forEach(each -> lines.set(any, each));
            case WITHHOLD_VALUE ->
                lines.replaceAll(each ->
                        each.replaceFirst("\"text\":\".*?\",\"salt\":\"[^\"]*\"", "\"text\":null,\"salt\":null"));
            case HIDE_BREAKS -> lines.replaceAll(each -> each.replaceFirst("\"breaks\":\\[.*]", "\"breaks\":[]"));
        }
        lines.removeAll(dropped);
        long writes = 0;
        for (String bounds : ofKind(lines, "start")) {
            for (String entry : dropped) {
                Receipt receipt = Receipt.parse(json(entry).get("receipt").toString());
                writes += receipt.height() >= json(bounds).get("start").asLong() ? 1 : 0;
            }
        }
        return writes;
    }

    /** Each key has as many proofs of state, of two lines each. */
    private static void dropStates(List<String> lines, List<String> keys, String key) {
        List<String> states = ofKind(lines, "state");
        if (!states.isEmpty() && !keys.isEmpty()) {
            int each = 2 * (states.size() / keys.size());
            int first = lines.indexOf(states.get(0)) + each * keys.indexOf(key);
            lines.subList(first, first + each).clear();
        }
    }

    private static void lowerCount(List<String> lines, long by, Checkpoint head, SigningKey key) throws Exception {
        for (String line : ofKind(lines, "count")) {
            EntryCount count = Objects.requireNonNull(EntryCount.in(note(line, "count")));
            EntryCount lower = new EntryCount(count.table(), count.start(), count.end(), count.entries() - by);
            lines.set(lines.indexOf(line), line("count", lower.sign(head, key.verifierKey(head.origin()), key)));
        }
    }

    private SigningKey signerOf(Checkpoint note) throws Exception {
        try (Stream<Path> files = Files.walk(owner.privateKeys())) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".pem")).toList()) {
                SigningKey key = SigningKey.parsePem(Files.readString(file));
                if (note.isSignedBy(key.verifierKey(note.origin()))) {
                    return key;
                }
            }
        }
        throw new AssertionError("no saved key has signed " + note);
    }

    private static List<String> parts(Path file) throws Exception {
        return List.of(EvidencePage.open(Files.readAllBytes(file)).data().split("(?m)^(?=\\{\"evidence\")"));
    }

    private static List<String> ofKind(List<String> lines, String kind) {
        return lines.stream().filter(each -> kindOf(each).equals(kind)).toList();
    }

    private static String kindOf(String line) {
        return line.substring(2, line.indexOf('"', 2));
    }

    private static String keyOf(String entry) {
        return entry.replaceFirst("^\\{\"record\":\"(\\w+).*", "$1");
    }

    private static JsonNode json(String line) throws IOException {
        return Auditor.JSON.readTree(line);
    }

    private static Checkpoint note(String line, String field) throws Exception {
        return Checkpoint.parse(json(line).get(field).asText());
    }

    private static String line(String field, Checkpoint note) {
        return "{\"" + field + "\":\"" + note.note().replace("\n", "\\n").replace("—", "\\u2014") + "\"}";
    }
}
