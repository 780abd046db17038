package io.blockdb.bench.run;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The results of one part of a run, as they are in {@code benchmarks/results}.
 *
 * @param facts the commit, the machine, versions and sizes
 * @param gaps what was not measured, and why
 */
public record Results(Map<String, String> facts, List<String> gaps, List<Sample> samples) {
    public static final ObjectMapper JSON = new ObjectMapper();
    private static final MathContext DIGITS = new MathContext(5);

    public static Results empty() {
        return new Results(new LinkedHashMap<>(), new ArrayList<>(), new ArrayList<>());
    }

    /** The results are empty if there is no such file. */
    public static Results read(Path file) throws IOException {
        return Files.exists(file) ? JSON.readValue(file.toFile(), Results.class) : empty();
    }

    /** These results without the samples of a baseline. */
    public Results withoutBaseline() {
        return new Results(
                facts,
                gaps,
                samples.stream()
                        .filter(sample -> !Baseline.isBaseline(sample.system())
                                && !sample.row().endsWith(Baseline.ROW))
                        .toList());
    }

    /** Replaces the file at once. Each sample has a line, and its figures have five digits. */
    public void write(Path file) throws IOException {
        List<String> lines = new ArrayList<>();
        for (Sample sample : samples) {
            Map<Figure, Double> rounded = new TreeMap<>(sample.figures());
            rounded.replaceAll(
                    (figure, value) -> BigDecimal.valueOf(value).round(DIGITS).doubleValue());
            lines.add(JSON.writeValueAsString(new Sample(
                    sample.group(), sample.row(), sample.system(), sample.round(), rounded, sample.timeline())));
        }
        Path next = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(
                next,
                "{\"facts\":" + JSON.writeValueAsString(facts) + ",\n\"gaps\":" + JSON.writeValueAsString(gaps)
                        + ",\n\"samples\":[\n" + String.join(",\n", lines) + "\n]}\n");
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
