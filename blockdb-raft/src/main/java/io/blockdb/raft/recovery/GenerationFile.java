package io.blockdb.raft.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.io.FileSystem;
import io.blockdb.raft.log.DurableFile;
import io.blockdb.raft.recovery.GenerationReport.Rival;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Scanner;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code raft/GENERATION}, which persists the verdicts of a {@link GenerationArbiter}. The first line has the
 * generation and a number that only release 0.2 uses. Each further line has the components of one rival, separated by
 * spaces.
 */
public record GenerationFile(long generation, List<Rival> rivals) {
    public static final String NAME = "GENERATION";

    /**
     * Reads the file. If it does not exist, returns generation -1 with no rivals.
     *
     * @param raft the server's directory {@code raft/}
     */
    public static GenerationFile read(FileSystem disk, Path raft) throws IOException {
        Path file = raft.resolve(NAME);
        if (!disk.exists(file)) {
            return new GenerationFile(-1, List.of());
        }
        try (Scanner words = new Scanner(DurableFile.read(disk, file))) {
            long generation = words.nextLong();
            words.nextLong();
            List<Rival> rivals = new ArrayList<>();
            while (words.hasNext()) {
                rivals.add(new Rival(
                        words.nextLong(), words.next(), words.nextLong(), GenerationVerdict.valueOf(words.next())));
            }
            return new GenerationFile(generation, rivals);
        } catch (NoSuchElementException | IllegalArgumentException e) {
            throw new IOException(file + " is damaged. Delete it; the other members know what it said", e);
        }
    }

    public void write(FileSystem disk, Path raft) throws IOException {
        String text = rivals.stream()
                .map(rival -> rival.generation() + " " + rival.address() + " " + rival.formedAt() + " "
                        + rival.verdict() + "\n")
                .collect(Collectors.joining("", generation + " 0\n", ""));
        DurableFile.replace(disk, raft.resolve(NAME), text.getBytes(UTF_8));
    }

    /**
     * Returns a copy in which the operator has chosen this generation over each rival generation for which this one is
     * paused. Returns null if this generation is not paused, or has already lost.
     */
    public @Nullable GenerationFile chosen() {
        List<Rival> decided = rivals.stream()
                .map(rival -> rival.verdict().serves() || rival.verdict().isDefeat()
                        ? rival
                        : rival.with(GenerationVerdict.CHOSEN))
                .toList();
        boolean goesOn = decided.stream().allMatch(rival -> rival.verdict().serves()) && !decided.equals(rivals);
        return goesOn ? new GenerationFile(generation, decided) : null;
    }
}
