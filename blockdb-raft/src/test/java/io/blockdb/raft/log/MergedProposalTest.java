package io.blockdb.raft.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class MergedProposalTest {
    /** Members of different releases read these bytes. The batches are only copied, so one byte stands for each. */
    @Test
    void theBytesNeverChange() throws IOException {
        byte[] first = ProposalHeader.begin(3, 4, 5).varint(1).u8(0xaa).toBytes();
        byte[] second =
                ProposalHeader.begin(3, 6, 7).varint(2).u8(0xbb).u8(0xcc).toBytes();

        String header = "01" + "0000000000000003" + "00".repeat(64);
        String sources = "%016x%016x01%016x%016x02".formatted(4, 5, 6, 7);
        String trailer = "00000101" + "075f666f726d6174" + "066d6572676564" + "22" + sources + "00".repeat(9);
        assertEquals(
                header + "04aabbcc" + trailer,
                HexFormat.of().formatHex(MergedProposal.merge(3, List.of(first, second))));
    }
}
