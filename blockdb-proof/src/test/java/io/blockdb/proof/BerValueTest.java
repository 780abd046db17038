package io.blockdb.proof;

import static io.blockdb.proof.Refusals.assertMalformed;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The encodings of ASN.1 that authorities for time stamps use. */
class BerValueTest {
    private static final HexFormat HEX = HexFormat.of();

    private static String distinguished(String hex) throws MalformedException {
        BerValue value = BerValue.sequence(HEX.parseHex(hex));
        assertEquals(hex, HEX.formatHex(value.encoded()));
        return HEX.formatHex(value.distinguished(BerValue.SEQUENCE));
    }

    @Test
    void everyFormHasItsDistinguishedOne() throws Exception {
        String[][] forms = {
            {"3000", "3000"},
            {"308400000000", "3000"},
            {"308005000000", "30020500"},
            {"300a24800401610401620000", "300404026162"},
            {"3006310405000400", "3006310404000500"},
            {"30820080" + "0500".repeat(64), "308180" + "0500".repeat(64)},
            {"30820100" + "0500".repeat(128), "30820100" + "0500".repeat(128)}
        };
        for (String[] form : forms) {
            assertEquals(form[1], distinguished(form[0]));
        }
        for (String bad : List.of("300105", "308000", "30800001", "30850000000000", "3081820480" + "00".repeat(128))) {
            assertMalformed(() -> distinguished(bad));
        }
    }

    @Test
    void valuesAreNestedAtMost32Deep() throws Exception {
        String deepest = distinguished("3080".repeat(32) + "0000".repeat(32));
        assertMalformed(() -> distinguished("3040" + deepest));
        assertMalformed(() -> distinguished("3080" + deepest + "0000"));
        assertMalformed(() -> BerValue.sequence(HEX.parseHex("3080".repeat(33) + "0000".repeat(33))));
    }

    @Test
    void aFlagIsFalseIfItIsZeroOrAbsent() throws Exception {
        BerValue flags = BerValue.sequence(HEX.parseHex("3006010101010100"));
        assertEquals(List.of(true, false, false), List.of(flags.flag(), flags.flag(), flags.flag()));
    }
}
