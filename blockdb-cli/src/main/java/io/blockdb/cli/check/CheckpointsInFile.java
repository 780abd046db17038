package io.blockdb.cli.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.SavedText;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Extracts from a proof file of any kind the checkpoints whose signatures {@code check} would verify. This class does
 * not verify them.
 */
public final class CheckpointsInFile {
    /**
     * Matches a JSON field named "checkpoint" or "seal", and captures its value. Text inside a JSON string cannot
     * match, because any quotes in that text are escaped.
     */
    private static final Pattern NOTE =
            Pattern.compile("\"(?:checkpoint|seal)\"\\s*:\\s*(\"(?:[^\"\\\\]++|\\\\.)*+\")");

    private CheckpointsInFile() {}

    /** Returns the distinct checkpoints in a proof file, in order of appearance. */
    public static List<Checkpoint> of(ProofInput input) throws IOException, MalformedException, ProofException {
        Set<Checkpoint> found = new LinkedHashSet<>();
        switch (ProofKind.of(input)) {
            case CHECKPOINT -> found.add(input.checkpoint());
            case EVIDENCE -> add(input.evidence().data(), found);
            case EXPORT -> {
                BufferedReader lines = CheckExportCommand.open(input.stream());
                for (String line; (line = lines.readLine()) != null; ) {
                    if (line.contains("\"checkpoint\"")) {
                        add(new String(SavedText.json(line), UTF_8), found);
                    }
                }
            }
            case STATE, BUNDLE, CONSISTENCY, RECEIPT -> add(new String(input.json(), UTF_8), found);
        }
        return List.copyOf(found);
    }

    private static void add(String json, Set<Checkpoint> found) throws MalformedException {
        for (Matcher note = NOTE.matcher(json); note.find(); ) {
            found.add(Checkpoint.parse(new JsonReader(note.group(1)).string()));
        }
    }
}
