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
 * What the leader of a ledger tells the other members about the anchors. So every member has the evidence and shows an
 * alarm, and a new leader sends nothing again.
 *
 * @param troubles by the name of the anchor
 * @param newest the newest checkpoint of each anchor
 * @param stamps a page of the stamps that are kept for ever
 * @param stampsUpTo the member has all of those up to this size now
 */
record AnchorUpdate(
        Map<String, AnchorFailure> troubles,
        List<AnchoredCheckpoint> newest,
        List<AnchoredCheckpoint> stamps,
        long stampsUpTo) {
    /** How a question for them begins. A member of a release without anchors refuses it as an unknown request. */
    static final String TOPIC = "\0\0\0\7ANCHORS";

    /** A member asks for the news of a shard, with the stamps of more than {@code after} blocks. */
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

    /** Asks the leader to send some blocks of a shard without waiting for the backup, and for the news after that. */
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
        for (int left = in.readInt(); left > 0; left--) {
            troubles.put(in.readUTF(), new AnchorFailure(in.readUTF(), in.readBoolean()));
        }
        return new AnchorUpdate(troubles, records(in), records(in), in.readLong());
    }

    private static List<AnchoredCheckpoint> records(DataInputStream in) throws IOException {
        List<AnchoredCheckpoint> records = new ArrayList<>();
        try {
            for (int left = in.readInt(); left > 0; left--) {
                records.add(AnchoredCheckpoint.parse(new String(in.readNBytes(in.readInt()), UTF_8)));
            }
        } catch (MalformedException e) {
            throw new IOException("the leader's answer about the anchors is not understood: " + e.getMessage(), e);
        }
        return records;
    }
}
