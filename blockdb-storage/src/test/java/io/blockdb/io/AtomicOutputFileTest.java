package io.blockdb.io;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** These files bypass the simulated disk, so the JDK's flight recorder observes their syncs. */
@Tag("gate")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "cannot sync a directory")
class AtomicOutputFileTest {
    @Test
    void everyWayOfWritingSyncsTheDirectory(@TempDir Path directory) throws IOException {
        Path events = directory.resolve("events.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            AtomicOutputFile.write(directory.resolve("plain"), new byte[1]);
            AtomicOutputFile.writeDurably(directory.resolve("durable"), new byte[1]);
            try (AtomicOutputFile streamed = new AtomicOutputFile(directory.resolve("streamed"))) {
                streamed.complete();
            }
            recording.stop();
            recording.dump(events);
        }
        List<String> synced = RecordingFile.readAllEvents(events).stream()
                .map(event -> event.getString("path"))
                .toList();
        assertEquals(
                3,
                synced.stream()
                        .filter(directory.resolve(".").toString()::equals)
                        .count(),
                synced.toString());
    }
}
