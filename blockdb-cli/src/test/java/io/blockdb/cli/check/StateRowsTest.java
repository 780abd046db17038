package io.blockdb.cli.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.TableName;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.StateQuestion;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The states in a proved history. */
class StateRowsTest {
    @ParameterizedTest
    @CsvSource({"true,-1,true,expired", "false,-1,true,withheld", "false,9,true,erased", "false,-1,false,no value"})
    void anExpiryHidesNoMissingValue(boolean hasValue, long erasure, boolean erasuresChecked, String state) {
        byte[] key = {1};
        StateRows rows =
                new StateRows(StateQuestion.history(TableName.DEFAULT, key), Instant.ofEpochSecond(1), erasuresChecked);
        ProvedRevision expired = new ProvedRevision(key, false, hasValue ? key : null, "", 1, 2, 3, erasure);
        assertEquals(state, rows.cells(expired)[3]);
    }
}
