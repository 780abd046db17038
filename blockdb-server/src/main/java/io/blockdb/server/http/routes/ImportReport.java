package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.imports.DryRunTarget;
import io.blockdb.imports.ImportJson;
import io.blockdb.imports.ImportTarget;
import io.blockdb.imports.Importer;
import io.blockdb.imports.ReportLineSelector;
import io.blockdb.imports.ReportLineSelector.Outcome;
import io.blockdb.imports.rows.ImportLayout;
import io.blockdb.server.net.InputSanitizer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Holds the {@link Importer} for one pass over a file, either the dry run or the real import, and collects that pass's
 * results for the response.
 *
 * <p>Threading: not thread-safe.
 */
final class ImportReport {
    /** The maximum number of lines that the response shows for each outcome, such as failed or skipped. */
    private static final int SHOWN_MAX = 100;

    private final ImportLayout layout;
    private final Importer importer;
    private final List<Outcome> shown = new ArrayList<>();
    private final Map<String, Integer> counts = new HashMap<>();
    private List<String> gaps = List.of();
    private long replacing;

    ImportReport(ImportLayout layout, ImportTarget target, boolean skipUnchanged) throws IOException {
        ReportLineSelector lines = new ReportLineSelector(this::keep);
        this.layout = layout;
        this.importer = new Importer(target, null, false, skipUnchanged, lines);
        layout.titles().forEach(lines::skipped);
        lines.flush();
    }

    private void keep(Outcome outcome) {
        if (counts.merge(outcome.action(), 1, Integer::sum) <= SHOWN_MAX) {
            shown.add(new Outcome(
                    outcome.line(), outcome.action(), outcome.operation(), InputSanitizer.message(outcome.reason())));
        }
    }

    Importer importer() {
        return importer;
    }

    /**
     * Records a dry run's overall findings: how many existing keys would get a new revision, and what could not be
     * checked.
     */
    void forecast(DryRunTarget dryRun) {
        replacing = dryRun.replacing();
        gaps = dryRun.gaps();
    }

    long failed() {
        return importer.failed();
    }

    /** Returns a message with the first failed line and the reason. At least one line must have failed. */
    String firstFailure() {
        Outcome first = shown.stream()
                .filter(each -> each.action().equals("fail"))
                .findFirst()
                .orElseThrow();
        return "line " + first.line() + ": " + first.reason();
    }

    void write(JsonGenerator json) throws IOException {
        ImportJson.layout(json, layout);
        json.writeArrayFieldStart("rows");
        for (Outcome outcome : shown) {
            ImportJson.row(json, outcome);
        }
        json.writeEndArray();
        ImportJson.counts(json, importer);
        ImportJson.forecast(json, replacing, gaps);
    }
}
