package io.blockdb.evidence;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.proof.JsonReader;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.Recording;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * Writes and parses the line of an evidence file (format version 4) that states the table's source, the end of its
 * initial load, its watermark and its recording gaps.
 */
final class RecordingLine {
    private RecordingLine() {}

    static void write(Recording recording, JsonGenerator json) throws IOException {
        json.writeStringField("source", recording.source().toString());
        json.writeNumberField("loaded", recording.loaded());
        json.writeNumberField("reached", recording.reached());
        json.writeArrayFieldStart("breaks");
        for (Recording.Span span : recording.breaks()) {
            json.writeStartObject();
            json.writeStringField("kind", span.kind().toString());
            json.writeNumberField("from", span.from());
            json.writeNumberField("until", span.until());
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    static Recording read(String line) throws MalformedException {
        JsonReader json = new JsonReader(line);
        Recording.Source source = word(json.field('{', "source").string(), Recording.Source.values());
        long loaded = json.field(',', "loaded").number();
        long reached = json.field(',', "reached").number();
        List<Recording.Span> breaks = json.field(',', "breaks").list(RecordingLine::span);
        EvidencePartChecker.end(json);
        if (source != Recording.Source.DIRECT && reached == 0 && breaks.isEmpty()) {
            throw new MalformedException("a followed table needs the time that it has reached, or a break");
        }
        return new Recording(source, loaded, reached, breaks);
    }

    private static Recording.Span span(JsonReader json) throws MalformedException {
        Recording.Span span = new Recording.Span(
                word(json.field('{', "kind").string(), Recording.Kind.values()),
                json.field(',', "from").number(),
                json.field(',', "until").number(),
                0);
        json.expect('}');
        return span;
    }

    private static <T> T word(String found, T[] known) throws MalformedException {
        return Stream.of(known)
                .filter(each -> each.toString().equals(found))
                .findAny()
                .orElseThrow(
                        () -> new MalformedException("expected one of " + List.of(known) + ", found '" + found + "'"));
    }
}
