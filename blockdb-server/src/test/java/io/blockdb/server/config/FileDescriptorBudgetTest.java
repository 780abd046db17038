package io.blockdb.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.Options;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FileDescriptorBudgetTest {
    private static final ServerConfig DEFAULTS = ServerConfig.defaults();

    @Test
    void settingsApplyIfThereAreEnoughFiles() {
        FileDescriptorBudget handles = FileDescriptorBudget.of(DEFAULTS, 1 << 20);

        assertEquals(10_000, handles.connections());
        assertNull(handles.warning(DEFAULTS));
        assertEquals(512, handles.options(DEFAULTS).openSstablesMax());
        assertEquals(128, handles.options(DEFAULTS).openSegmentsMax());
    }

    @ParameterizedTest
    @ValueSource(longs = {256, 400, 1024, 4096, 10_000})
    void connectionsLeaveTheDatabaseItsFiles(long limit) {
        FileDescriptorBudget handles = FileDescriptorBudget.of(DEFAULTS, limit);
        Options options = handles.options(DEFAULTS);

        int files = options.openSstablesMax() + options.openSegmentsMax();
        assertTrue(handles.connections() >= 8, handles.toString());
        assertTrue(files + handles.connections() + 150 < limit, handles + ", " + options);
    }

    @Test
    void theWarningSaysBothNumbersAndWhatToDo() {
        String warning = FileDescriptorBudget.of(DEFAULTS, 1024).warning(DEFAULTS);

        assertTrue(warning.contains("max_connections is 10000"), warning);
        assertTrue(warning.contains("may open only 1024 files"), warning);
        assertTrue(warning.contains("432 connections can be open at the same time"), warning);
        assertTrue(warning.contains("ulimit -n 10800"), warning);
        assertNull(FileDescriptorBudget.of(DEFAULTS, 10_800).warning(DEFAULTS), "what it advises is enough");
    }

    @Test
    void aSmallerMaximumNeedsNoWarning() {
        ServerConfig small = ServerConfig.of(Map.of("server.max_connections", "200"));

        assertNull(FileDescriptorBudget.of(small, 1024).warning(small));
    }
}
