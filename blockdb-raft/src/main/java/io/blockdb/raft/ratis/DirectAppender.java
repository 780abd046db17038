package io.blockdb.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.raft.calls.MemberChannels;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Change "direct appender": the short way to a follower that has confirmed everything that it was sent. It carries the
 * messages of Ratis, but the thread that has something to send sends it, and the threads of the connection handle
 * request and answer.
 *
 * <p>This appender knows only success. It changes nothing in Ratis until the follower has confirmed a request. After
 * any other outcome it closes, and the appender of Ratis sends the same entries. That appender also sends all
 * heartbeats and large entries. Only one of the two has entries under way.
 *
 * <p>Threading: any thread. No lock of Ratis but those of the log and the list of members is taken while this one is
 * held.
 */
final class DirectAppender {
    private static final Logger LOG = LoggerFactory.getLogger(DirectAppender.class);

    /** More would keep the threads of the connection from other messages. */
    private static final int BYTES_MAX = 512 << 10;

    private static final int ENTRIES_MAX = 256;

    /** As long as Ratis waits for an answer. */
    private static final long PATIENCE_MILLIS = 3_000;

    private static final long REOPEN_MILLIS = 1_000;

    private final LogAppender appender;
    private final FollowerInfo follower;
    private final RaftLog log;
    private final MemberChannels channels;
    private final UnaryOperator<List<LogEntryProto>> sendable;

    @GuardedBy("this")
    private @Nullable Stream stream;

    @GuardedBy("this")
    private @Nullable Timestamp openedAt;

    /** The appender of Ratis sends the entries up to this index. */
    @GuardedBy("this")
    private long leftUpTo = RaftLog.INVALID_LOG_INDEX;

    /** @param sendable shortens a list to the entries that the follower may get now */
    DirectAppender(LogAppender appender, MemberChannels channels, UnaryOperator<List<LogEntryProto>> sendable) {
        this.appender = appender;
        this.follower = appender.getFollower();
        this.log = appender.getRaftLog();
        this.channels = channels;
        this.sendable = sendable;
    }

    /** One call. Its first request has no entries, so a dead connection delays none. */
    private final class Stream extends ClientCall.Listener<AppendEntriesReplyProto> {
        final ClientCall<AppendEntriesRequestProto, AppendEntriesReplyProto> call =
                channels.directCall(follower.getPeer(), RaftServerProtocolServiceGrpc.getAppendEntriesMethod());

        boolean answered;

        /** When the request was sent that has no answer yet. */
        @Nullable
        Timestamp sentAt;

        @Override
        public void onMessage(AppendEntriesReplyProto reply) {
            if (reply.getResult() != AppendResult.SUCCESS) {
                failed(this, reply.getResult());
            } else if (reply.getServerReply().getCallId()
                    != RaftCallFilter.NO_ANSWER) { // An older release answers all.
                confirmed(this, reply);
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            failed(this, status);
        }
    }

    /** Whether the next entries go this way, or some are under way here. */
    synchronized boolean isActive() {
        return stream != null && stream.answered && (stream.sentAt != null || hasConfirmedAll());
    }

    @GuardedBy("this")
    private boolean isFree() {
        return stream != null && stream.sentAt == null && hasConfirmedAll();
    }

    @GuardedBy("this")
    private boolean hasConfirmedAll() {
        long match = follower.getMatchIndex();
        return match >= Math.max(0, leftUpTo) && follower.getNextIndex() == match + 1;
    }

    /** Whether the appender of Ratis may send entries now. This one then waits until those in the log are confirmed. */
    synchronized boolean fallBackToRatis() {
        long last = log.getNextIndex() - 1;
        if (isActive() || follower.getNextIndex() > last) {
            return false;
        }
        leftUpTo = last;
        return true;
    }

    /**
     * Sends one message if none is under way: the entries that the follower lacks, or else only the newest commit,
     * which needs no answer. Returns the commit that the message names; -1 if none was sent.
     */
    synchronized long send(boolean withEntries) {
        Stream open = stream;
        if (open == null || !isFree()) {
            return -1;
        }
        try {
            long next = follower.getNextIndex();
            List<LogEntryProto> entries = withEntries ? entriesFrom(next) : List.of();
            if (entries == null) {
                leftUpTo = next;
                return -1;
            }
            return withEntries && entries.isEmpty() ? -1 : send(open, next, entries, withEntries);
        } catch (RaftLogIOException | RuntimeException e) {
            close(e);
            return -1;
        }
    }

    /** Null if they are too many for this way, or may have to be read from the disk. */
    private @Nullable List<LogEntryProto> entriesFrom(long next) throws RaftLogIOException {
        List<LogEntryProto> entries = new ArrayList<>();
        long end = log.getNextIndex();
        if (end - next > ENTRIES_MAX || (next < end && !OpenLogFile.covers(log, next))) {
            return null;
        }
        int bytes = 0;
        for (long index = next; index < end; index++) {
            LogEntryProto entry = log.get(index);
            if (entry == null || (bytes += entry.getSerializedSize()) > BYTES_MAX) {
                return null;
            }
            entries.add(entry);
        }
        return sendable.apply(entries);
    }

    @GuardedBy("this")
    private long send(Stream open, long next, List<LogEntryProto> entries, boolean needsAnswer) {
        TermIndex previous = appender.getPrevious(next);
        AppendEntriesRequestProto request = previous == null
                ? null
                : appender.getLeaderState()
                        .newAppendEntriesRequestProto(
                                follower, entries, previous, needsAnswer ? next : RaftCallFilter.NO_ANSWER);
        // The log of a former leader may have changed while it was read.
        if (request == null || !appender.isRunning()) {
            close("the log is purged, or the term is over");
            return -1;
        }
        if (needsAnswer) {
            open.sentAt = Timestamp.currentTime();
        }
        follower.updateLastRpcSendTime(false);
        open.call.sendMessage(request);
        return request.getLeaderCommit();
    }

    private void confirmed(Stream from, AppendEntriesReplyProto reply) {
        boolean advanced;
        synchronized (this) {
            Timestamp sentAt = from.sentAt;
            if (from != stream || sentAt == null) {
                return;
            }
            from.sentAt = null;
            from.answered = true;
            follower.updateLastRespondedAppendEntriesSendTime(sentAt);
            follower.updateLastRpcResponseTime();
            follower.updateCommitIndex(reply.getFollowerCommit());
            advanced = follower.updateMatchIndex(reply.getMatchIndex());
            if (advanced) {
                follower.updateNextIndex(reply.getMatchIndex() + 1);
            }
        }
        if (advanced) {
            appender.getLeaderState().onFollowerSuccessAppendEntries(follower);
        }
        appender.notifyLogAppender();
    }

    private void failed(Stream broken, Object reason) {
        synchronized (this) {
            if (broken == stream) {
                close(reason);
            }
        }
        appender.notifyLogAppender();
    }

    /**
     * Opens the stream when it can be used, and closes it if an answer is late. Called with each heartbeat at least.
     */
    synchronized void tick() {
        Timestamp sentAt = stream == null ? null : stream.sentAt;
        if (sentAt != null && sentAt.elapsedTimeMs() > PATIENCE_MILLIS) {
            close("no answer");
        } else if (stream == null
                && (openedAt == null || openedAt.elapsedTimeMs() > REOPEN_MILLIS)
                && hasConfirmedAll()
                && follower.getLastRpcResponseTime().elapsedTimeMs() < REOPEN_MILLIS
                && !appender.getLeaderState().isFollowerBootstrapping(follower)) {
            openedAt = Timestamp.currentTime();
            Stream opened = new Stream();
            stream = opened;
            opened.call.start(opened, new Metadata());
            opened.call.request(Integer.MAX_VALUE);
            if (stream == opened) {
                send(opened, follower.getNextIndex(), List.of(), true);
            }
        }
    }

    /** Ends the call without an error, because the follower would take that for the end of the leader's process. */
    synchronized void close(Object reason) {
        Stream open = stream;
        stream = null;
        if (open != null) {
            LOG.debug("the direct stream to {} closes: {}", follower.getId(), reason);
            open.call.halfClose();
        }
    }
}
