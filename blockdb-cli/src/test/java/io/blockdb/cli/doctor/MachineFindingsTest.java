package io.blockdb.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code doctor} reads from the description of a processor. */
class MachineFindingsTest {
    @ParameterizedTest
    @CsvSource({
        "flags : fpu avx2 sha_ni aes, false",
        "flags : fpu avx2 aes, true",
        "Features : fp aes sha1 sha2, false",
        "Features : fp sha1 crc32, true",
        "isa : rv64imafdc, false"
    })
    void findsAProcessorWithoutShaInstructions(String line, boolean lacks, @TempDir Path folder) throws IOException {
        Path cpuinfo = Files.writeString(folder.resolve("cpuinfo"), "processor : 0\n" + line + "\n");

        assertEquals(lacks, MachineFindings.lacksShaInstructions(cpuinfo));
    }
}
