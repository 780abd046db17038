package io.blockdb.server.anchors;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.proof.MalformedException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The anchoring state that a ledger's leader sends to the other members. With it, every member stores the evidence and
 * shows alarms, and a new leader does not resend accepted checkpoints.
 *
 * @param troubles the failure of each anchor, keyed by its name
 * @param newest the newest checkpoint that each anchor has accepted
 * @param stamps one page of the permanently kept timestamps
 * @param stampsUpTo the block count up to which the recipient now has all of those timestamps
 */
record AnchorUpdate(
        Map<String, AnchorFailure> troubles,
        List<AnchoredCheckpoint> newest,
        List<AnchoredCheckpoint> stamps,
        long stampsUpTo) {
    /**
     * The prefix of an encoded {@link UpdateRequest}. A member of a release without anchors rejects it as an unknown
     * request.
     */
    static final String TOPIC = "\0\0\0\7ANCHORS";

    /**
     * A member's request for a shard's {@link AnchorUpdate}. The update's RFC 3161 timestamps are limited to
     * checkpoints that cover more than {@code after} blocks.
     */
    record UpdateRequest(int shard, long after) {
        byte[] encode() {
            return ByteBuffer.allocate(TOPIC.length() + Integer.BYTES + Long.BYTES)
                    .put(TOPIC.getBytes(UTF_8))
                    .putInt(shard)
                    .putLong(after)
                    .array();
        }

        static UpdateRequest decode(byte[] bytes) {
            ByteBuffer in = ByteBuffer.wrap(bytes).position(TOPIC.length());
            return new UpdateRequest(in.getInt(), in.getLong());
        }
    }

    /**
     * A request that the leader anchor the first {@code blocks} blocks of a shard without waiting for the backup. The
     * response is the resulting {@link AnchorUpdate}.
     */
    record HurryRequest(int shard, long blocks) {
        static final String HURRY_TOPIC = "anchors-hurry?";

        byte[] encode() {
            return ByteBuffer.allocate(HURRY_TOPIC.length() + Integer.BYTES + Long.BYTES)
                    .put(HURRY_TOPIC.getBytes(UTF_8))
                    .putInt(shard)
                    .putLong(blocks)
                    .array();
        }

        static HurryRequest decode(byte[] bytes) {
            ByteBuffer in = ByteBuffer.wrap(bytes).position(HURRY_TOPIC.length());
            return new HurryRequest(in.getInt(), in.getLong());
        }
    }

    byte[] encode() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeInt(troubles.size());
        for (Map.Entry<String, AnchorFailure> each : troubles.entrySet()) {
            out.writeUTF(each.getKey());
            out.writeUTF(each.getValue().problem());
            out.writeBoolean(each.getValue().alarm());
        }
        for (List<AnchoredCheckpoint> list : List.of(newest, stamps)) {
            out.writeInt(list.size());
            for (AnchoredCheckpoint each : list) {
                byte[] text = each.text().getBytes(UTF_8);
                out.writeInt(text.length);
                out.write(text);
            }
        }
        out.writeLong(stampsUpTo);
        return bytes.toByteArray();
    }

    static AnchorUpdate decode(byte[] bytes) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        Map<String, AnchorFailure> troubles = new HashMap<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            troubles.put(in.readUTF(), new AnchorFailure(in.readUTF(), in.readBoolean()));
        }
        return new AnchorUpdate(troubles, records(in), records(in), in.readLong());
    }

    private static List<AnchoredCheckpoint> records(DataInputStream in) throws IOException {
        List<AnchoredCheckpoint> records = new ArrayList<>();
        try {
            for (int remaining = in.readInt(); remaining > 0; remaining--) {
                records.add(AnchoredCheckpoint.parse(new String(in.readNBytes(in.readInt()), UTF_8)));
            }
        } catch (MalformedException e) {
            throw new IOException("the leader's answer about the anchors is not understood: " + e.getMessage(), e);
        }
        return records;
    }
}
