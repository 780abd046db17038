package io.blockdb.raft.generations;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.raft.generations.GenerationReport.Rival;
import io.blockdb.raft.log.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Scanner;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code raft/GENERATION}: what a {@link GenerationArbiter} remembers over a restart. The first line has the two
 * numbers, and each further line the components of a rival, with spaces between them.
 *
 * @param servedAt when this member last served, in milliseconds since the Unix epoch
 */
public record GenerationFile(long generation, long servedAt, List<Rival> rivals) {
    public static final String NAME = "GENERATION";

    /** @param raft the server's directory for the files of Raft */
    public static GenerationFile read(Path raft) throws IOException {
        Path file = raft.resolve(NAME);
        if (!Files.exists(file)) {
            return new GenerationFile(-1, 0, List.of());
        }
        try (Scanner words = new Scanner(file, UTF_8)) {
            long generation = words.nextLong();
            long servedAt = words.nextLong();
            List<Rival> rivals = new ArrayList<>();
            while (words.hasNext()) {
                rivals.add(new Rival(
                        words.nextLong(), words.next(), words.nextLong(), GenerationVerdict.valueOf(words.next())));
            }
            return new GenerationFile(generation, servedAt, rivals);
        } catch (NoSuchElementException | IllegalArgumentException e) {
            throw new IOException(file + " is damaged. Delete it; the other members know what it said", e);
        }
    }

    public void write(Path raft) throws IOException {
        String text = rivals.stream()
                .map(rival -> rival.generation() + " " + rival.address() + " " + rival.formedAt() + " "
                        + rival.verdict() + "\n")
                .collect(Collectors.joining("", generation + " " + servedAt + "\n", ""));
        DurableFile.replace(raft.resolve(NAME), text.getBytes(UTF_8));
    }

    /** The same after the operator has chosen this generation. Null if it is not disputed, or cannot go on. */
    public @Nullable GenerationFile chosen() {
        List<Rival> decided = rivals.stream()
                .map(rival ->
                        rival.verdict() == GenerationVerdict.DISPUTED ? rival.with(GenerationVerdict.CHOSEN) : rival)
                .toList();
        boolean goesOn = decided.stream().allMatch(rival -> rival.verdict().serves()) && !decided.equals(rivals);
        return goesOn ? new GenerationFile(generation, servedAt, decided) : null;
    }
}
