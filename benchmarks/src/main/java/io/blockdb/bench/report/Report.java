package io.blockdb.bench.report;

import io.blockdb.bench.run.Results;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Replaces what stands between the markers of the pages, draws the chart, and writes the raw tables. The pages describe
 * only this build. A baseline appears in the raw tables, and in {@code baseline.md} beside them.
 */
@Command(name = "report", description = "Fills the tables and the chart of the pages from the results.")
public final class Report implements Callable<Integer> {
    private static final List<String> DETAILS =
            List.of("long", "engine", "server", "cluster", "proofs", "verified", "disk");
    private static final Pattern MARKED = Pattern.compile("(?s)<!-- table (\\S+) -->\n.*?<!-- end -->");

    @Option(names = "--results", description = "The directory of the results (default ${DEFAULT-VALUE}).")
    private Path results = Path.of("benchmarks/results");

    @Option(names = "--docs", description = "The directory of the manual (default ${DEFAULT-VALUE}).")
    private Path docs = Path.of("docs");

    @Option(names = "--readme", description = "The README (default ${DEFAULT-VALUE}).")
    private Path readme = Path.of("README.md");

    @Override
    public Integer call() throws IOException {
        Results engine = read("engine");
        Results server = read("server");
        Results cluster = read("cluster");
        Results verified = read("verified");
        Results forwarding = read("forwarding");
        LongTables longRun = new LongTables(read("long-load"), read("long-engine"), read("long-cluster"));
        Map<String, String> tables = Tables.of(engine, server, cluster, read("proofs"), verified, forwarding);
        tables.putAll(new ForwardingTables(forwarding).tables());
        tables.putAll(Tables.ofCompressed(read("compressed")));
        tables.putAll(new DiskTables(read("disk")).tables());
        tables.putAll(longRun.tables());
        ReadmeTable main = new ReadmeTable(
                load("long-load"),
                load("long-engine"),
                load("server"),
                load("cluster"),
                load("long-cluster"),
                load("verified"));
        tables.put(ReadmeTable.NAME, main.text());
        writeBaseline(main.besideBaseline());
        List<Path> pages = new ArrayList<>(
                List.of(readme, docs.resolve("internals/performance.md"), docs.resolve("operate/shards.md")));
        DETAILS.forEach(page -> pages.add(docs.resolve("internals/performance/" + page + ".md")));
        for (Map.Entry<String, String> plot : longRun.plots().entrySet()) {
            Files.writeString(docs.resolve("internals/performance/" + plot.getKey() + ".svg"), plot.getValue());
        }
        for (Path page : pages) {
            Files.writeString(page, fill(page, tables));
        }
        Files.writeString(
                docs.resolve("internals/performance/summary.svg"),
                Chart.of(Headline.all(engine, server, cluster, forwarding)));
        return 0;
    }

    private void writeBaseline(String table) throws IOException {
        Path file = results.resolve("baseline.md");
        if (table.equals(Table.EMPTY)) {
            Files.deleteIfExists(file);
        } else {
            Files.writeString(
                    file, "# The main figures beside the baseline\n\nA ratio above 1 favours this build.\n\n" + table);
        }
    }

    private Results load(String part) throws IOException {
        return Results.read(results.resolve(part + ".json"));
    }

    /** Reads the results of a part, writes its raw tables, and returns the results without those of a baseline. */
    private Results read(String part) throws IOException {
        Results found = load(part);
        if (!found.samples().isEmpty()) {
            Files.writeString(results.resolve(part + ".md"), Tables.raw(part, found));
        }
        return found.withoutBaseline();
    }

    private static String fill(Path page, Map<String, String> tables) throws IOException {
        return MARKED.matcher(Files.readString(page)).replaceAll(marked -> {
            String table = tables.get(marked.group(1));
            if (table == null) {
                throw new IllegalArgumentException(page + " names the unknown table " + marked.group(1));
            }
            return Matcher.quoteReplacement("<!-- table " + marked.group(1) + " -->\n\n" + table + "\n<!-- end -->");
        });
    }
}
