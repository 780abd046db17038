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

/** Finds the checkpoints whose signatures {@code check} needs for a file of any kind. It checks none of them. */
public final class CheckpointsInFile {
    /** Within a string, JSON escapes the quotes. So only a field matches. */
    private static final Pattern NOTE =
            Pattern.compile("\"(?:checkpoint|seal)\"\\s*:\\s*(\"(?:[^\"\\\\]++|\\\\.)*+\")");

    private CheckpointsInFile() {}

    /** The different checkpoints, in the order of the file. */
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
