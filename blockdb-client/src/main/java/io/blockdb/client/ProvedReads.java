package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.ProvedTables;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.StatePages;
import io.blockdb.proof.StateQuestion;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads of proved tables. Each proves that nothing is missing, and is at least as new as this client's last write and
 * its remembered checkpoint. None falls back to a plain read or a receipt: a table that is not proved gives a {@link
 * RefusedException}, and an answer that is not proved an {@link UnprovedException}.
 *
 * <p>A revision's value is null if it was erased or the caller may not read it. Expiry is judged by this machine's
 * clock. Lists are fetched page by page, and are complete only when their iterator has ended without an exception.
 *
 * <p>Threading: any thread; an iterator belongs to one.
 */
public final class ProvedReads {
    private final TrustedDatabase trusted;
    private final InstantSource clock;

    ProvedReads(TrustedDatabase trusted, InstantSource clock) {
        this.trusted = trusted;
        this.clock = clock;
    }

    /** The newest revision of a key. Empty proves that the key is absent: never written, deleted or expired. */
    public Optional<ProvedRevision> get(Key key) {
        return one(StateQuestion.key(key.tableName(), key.bytes()));
    }

    /** Like {@link #get}, for the state after the block of the given height. */
    public Optional<ProvedRevision> getAt(Key key, long height) {
        return one(StateQuestion.key(key.tableName(), key.bytes()).at(height + 1));
    }

    private Optional<ProvedRevision> one(StateQuestion question) {
        Optional<ProvedRevision> found = Optional.empty();
        for (ProvedRevision revision : read(question)) {
            found = Optional.of(revision);
        }
        return found;
    }

    /** Every revision of a key, the oldest first, including deletions and expired revisions. */
    public Iterable<ProvedRevision> history(Key key) {
        return read(StateQuestion.history(key.tableName(), key.bytes()));
    }

    /** All keys of a table that begin with a text. With shards they come shard after shard, each in order. */
    public Iterable<ProvedRevision> scan(String table, String prefix) {
        return read(StateQuestion.prefix(TableName.of(table), StrictText.utf8(prefix)));
    }

    /** The answer to any question, such as a range or a past state. Only a history has absent keys. */
    public Iterable<ProvedRevision> read(StateQuestion question) {
        return () -> {
            long now = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
            Iterator<ProvedPage> pages = new Pages(question);
            return new Iterator<>() {
                private final Deque<ProvedRevision> page = new ArrayDeque<>();

                @Override
                public boolean hasNext() {
                    while (page.isEmpty() && pages.hasNext()) {
                        pages.next().state().revisions().stream()
                                .filter(each -> question.kind() == StateQuestion.Kind.HISTORY || each.existsAt(now))
                                .forEach(page::add);
                    }
                    return !page.isEmpty();
                }

                @Override
                public ProvedRevision next() {
                    if (!hasNext()) {
                        throw new NoSuchElementException();
                    }
                    return page.remove();
                }
            };
        };
    }

    /** The pages of an answer with their evidence, for those who keep it. */
    public Iterable<ProvedPage> pages(StateQuestion question) {
        return () -> new Pages(question);
    }

    /** Asks one ledger after the other. The last page is handed out only if the answer is whole. */
    private final class Pages implements Iterator<ProvedPage> {
        private final StateQuestion first;
        private final Deque<LedgerId> ledgers;
        private final StatePages checker;
        private @Nullable StateQuestion next;

        Pages(StateQuestion first) {
            this.first = first;
            this.ledgers = new ArrayDeque<>(trusted.ledgersOf(first));
            this.checker = trusted.pagesOf(first);
            if (first.at().isPresent() && ledgers.size() > 1) {
                throw new IllegalArgumentException("each shard has its own blocks, so a list of all cannot be at one");
            }
        }

        @Override
        public boolean hasNext() {
            return !ledgers.isEmpty();
        }

        @Override
        public ProvedPage next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            ProvedPage page =
                    trusted.page(ledgers.element(), next == null ? first : next, ProvedTables.LIMIT_MAX, checker);
            next = page.state().nextQuestion().orElse(null);
            if (next == null && ledgers.size() == 1) {
                try {
                    checker.finish();
                } catch (ProofException e) {
                    throw new UnprovedException(
                            "the answer is not whole: " + e.getMessage(),
                            page.proof().toJson(),
                            e);
                }
            }
            if (next == null) {
                ledgers.remove();
            }
            return page;
        }
    }
}
