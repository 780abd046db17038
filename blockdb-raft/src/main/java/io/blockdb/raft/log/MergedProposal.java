package io.blockdb.raft.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.db.Batch;
import io.blockdb.db.Operation;
import io.blockdb.db.format.SystemTables;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Several proposals of one term, combined into one Raft log entry that produces one block.
 *
 * <p>The entry is an ordinary proposal with the number 0, which no proposer uses. It contains the batches of all source
 * proposals in order, followed by a trailer batch. The trailer is a put whose value lists the sources:
 *
 * <pre>
 *   for each source: i64 proposer | i64 number | varint batches
 * </pre>
 *
 * <p>The put targets a system table, so every release rejects it. A release without support for merging therefore
 * produces the same block.
 *
 * @param batches the batches of all sources, without the trailer
 */
public record MergedProposal(List<Source> sources, List<Batch> batches) {
    private static final byte[] TRAILER_KEY = "merged".getBytes(UTF_8);

    /** Identifies one of the merged proposals, and gives its number of batches. */
    public record Source(long proposer, long number, int batches) {}

    /** Encodes several proposals as one log entry. All of them must have been made for the given term. */
    public static byte[] merge(long term, List<byte[]> proposals) throws IOException {
        ByteWriter sources = new ByteWriter(64);
        ByteWriter batches = new ByteWriter(4096);
        long total = 1;
        for (byte[] proposal : proposals) {
            ByteReader in = new ByteReader("proposal", 0, proposal, 0, proposal.length);
            ProposalHeader header = ProposalHeader.read(in);
            assert header.term() == term : "a proposal of term " + header.term() + " would count in term " + term;
            long count = in.varint();
            total += count;
            sources.i64(header.proposer()).i64(header.number()).varint(count);
            batches.bytes(proposal, proposal.length - in.remaining(), in.remaining());
        }
        Operation trailer = new Operation.Put(SystemTables.FORMAT, TRAILER_KEY, sources.toBytes(), 0);
        ProposalCodec.write(batches, new Batch("", List.of(trailer), List.of(Batch.NO_SALT), null));
        return ProposalHeader.begin(term, 0, 0)
                .varint(total)
                .bytes(batches.array(), 0, batches.size())
                .toBytes();
    }

    /** Decodes the body of a log entry, which follows its header. An unmerged proposal yields a single source. */
    public static MergedProposal read(ProposalHeader header, ByteReader in) throws CorruptionException {
        List<Batch> batches = ProposalCodec.read(in);
        if (!header.isMerged()) {
            return new MergedProposal(List.of(new Source(header.proposer(), header.number(), batches.size())), batches);
        }
        int last = batches.size() - 1;
        if (last < 0 || !(batches.get(last).operations().get(0) instanceof Operation.Put trailer)) {
            throw in.corrupt(0, "the merged proposal has no trailer");
        }
        ByteReader list = new ByteReader("trailer in the Raft log", 0, trailer.value(), 0, trailer.value().length);
        List<Source> sources = new ArrayList<>();
        for (int left = last; left > 0; ) {
            Source source = new Source(list.i64(), list.i64(), list.varint(left, "the number of batches"));
            sources.add(source);
            left -= source.batches();
        }
        list.expectEnd("trailer");
        return new MergedProposal(sources, batches.subList(0, last));
    }
}
