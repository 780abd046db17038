package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.client.wire.PagedQuery;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.TableInfo;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.BlockRef;
import io.blockdb.service.Cut;
import io.blockdb.service.Entry;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.util.function.Function;

/**
 * Converts the results of the low-level calls in {@code client.wire}, which the command line shares, to the client's
 * public types.
 */
final class ResultConverter {
    private ResultConverter() {}

    static Commit commit(WriteResult written) {
        var commit = written.commit();
        return new Commit(
                LedgerId.parse(written.ledger()),
                commit.sequence(),
                commit.entries(),
                commit.height(),
                commit.blockHash(),
                commit.timestamp(),
                commit.existing(),
                written.transaction());
    }

    static Key key(Entry entry) {
        return new Key(entry.revision().table().toString(), entry.revision().key());
    }

    static boolean isDeletion(Entry entry) {
        return entry.revision().state() == io.blockdb.db.Revision.State.DELETED;
    }

    static Revision revision(Entry entry) {
        var revision = entry.revision();
        BlockRef place = entry.requirePlace();
        Entry.Author author = entry.author();
        return new Revision(
                key(entry),
                isDeletion(entry),
                revision.value(),
                revision.sequence(),
                place.height(),
                place.blockHash(),
                place.timestamp(),
                revision.expiresAt(),
                revision.erasureSequence(),
                author == null ? "" : author.id(),
                author == null ? null : author.name());
    }

    static Row row(Entry entry) {
        var revision = entry.revision();
        return new Row(
                key(entry), revision.value(), revision.sequence(), revision.expiresAt(), revision.erasureSequence());
    }

    static <T> Page<T> page(PagedQuery.Page page, Function<Entry, T> item) {
        Cut cut = page.cut();
        return new Page<>(
                page.entries().stream().map(item).toList(),
                page.cursor(),
                cut != null && cut.hasShards() ? cut.toString() : null);
    }

    static Page<Row> rows(PagedQuery.Page page) {
        return page(page, ResultConverter::row);
    }

    static Page<Key> keys(PagedQuery.Page page) {
        return page(page, ResultConverter::key);
    }

    static Table table(TableInfo info) {
        return new Table(
                info.name().toString(), Table.Policy.valueOf(info.policy().name()), info.erasable());
    }

    static Index index(IndexInfo info) {
        return new Index(
                info.table().toString(),
                info.name(),
                info.fields(),
                info.unique(),
                info.indexed(),
                info.entries(),
                info.bytes());
    }

    static VerifyResult verified(ResponseFields report) throws IOException, MalformedException {
        return new VerifyResult(
                report.isTrue("blockchain_valid"),
                report.number("blocks_verified"),
                report.number("entries_verified"),
                report.number("verification_time_ms"),
                report.objectsIfAny("failures", ResponseFields::asMap));
    }
}
