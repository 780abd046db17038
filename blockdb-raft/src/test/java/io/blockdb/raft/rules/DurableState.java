package io.blockdb.raft.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;

/** What a member would know of one Raft group after a power failure. It reads the durable bytes, and asks no member. */
final class DurableState {
    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_\\d+|\\d+-(\\d+))");
    private static final Pattern TERM = Pattern.compile("(?m)^term=(\\d+)");
    private static final Pattern VOTE = Pattern.compile("(?m)^votedFor=(.*)");
    private static final int SEGMENT_HEADER_BYTES = 8;
    private static final int APPLIED_INDEX_AT = 24;

    /** The entries of each content that a sync has recorded. */
    @SuppressWarnings("UndefinedEquals") // An unchanged file keeps its array.
    private static final Map<byte[], List<Entry>> PARSED = Collections.synchronizedMap(new WeakHashMap<>());

    private final Set<Entry> log = new HashSet<>();
    private long applied = -1;
    private String meta = "";

    /** @param raft the directory {@code raft} of a member */
    DurableState(Disk.Inode raft, String group) {
        raft.child("groups").names().forEach((id, directory) -> {
            if (nameOf(UUID.fromString(id)).equals(group)) {
                readGroup(directory.child("current"));
            }
        });
        readApplied(raft, group);
        raft.names().values().forEach(ofShard -> readApplied(ofShard, group));
    }

    private static String nameOf(UUID group) {
        return RaftGroupId.valueOf(group).toString();
    }

    private void readGroup(Disk.Inode current) {
        meta = new String(current.child("raft-meta").content(), UTF_8);
        if (meta.isEmpty()) {
            meta = new String(current.child("raft-meta.copy").content(), UTF_8);
        }
        current.names().forEach((name, file) -> {
            Matcher segment = SEGMENT.matcher(name);
            if (segment.matches()) {
                long last = segment.group(1) == null ? Long.MAX_VALUE : Long.parseLong(segment.group(1));
                PARSED.computeIfAbsent(file.content(), DurableState::parse).stream()
                        .filter(entry -> entry.index() <= last)
                        .forEach(log::add);
            }
        });
    }

    private void readApplied(Disk.Inode directory, String group) {
        ByteBuffer point = ByteBuffer.wrap(directory.child("APPLIED").content());
        if (point.hasRemaining()
                && nameOf(new UUID(point.getLong(), point.getLong())).equals(group)) {
            applied = point.getLong(APPLIED_INDEX_AT);
        }
    }

    /** Each entry is a length, its bytes and a checksum. Zeros follow the last one. */
    private static List<Entry> parse(byte[] segment) {
        List<Entry> entries = new ArrayList<>();
        CodedInputStream in = CodedInputStream.newInstance(segment);
        try {
            in.skipRawBytes(Math.min(SEGMENT_HEADER_BYTES, segment.length));
            for (int length; !in.isAtEnd() && (length = in.readRawVarint32()) > 0; ) {
                if (length + Integer.BYTES > segment.length - in.getTotalBytesRead()) {
                    break;
                }
                entries.add(Entry.of(LogEntryProto.parseFrom(in.readRawBytes(length))));
                in.skipRawBytes(Integer.BYTES);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return entries;
    }

    boolean logHas(Entry entry) {
        return log.contains(entry);
    }

    /** The ledger is synced up to the entry with this index, so the log need not have it. */
    long applied() {
        return applied;
    }

    long term() {
        Matcher term = TERM.matcher(meta);
        return term.find() ? Long.parseLong(term.group(1)) : 0;
    }

    /** The id of the candidate that has the vote of {@link #term}; empty if none has. */
    String vote() {
        Matcher vote = VOTE.matcher(meta);
        return vote.find() ? vote.group(1) : "";
    }
}
