/**
 * Attributes captured transactions to users.
 *
 * <p>The application and the author trigger name users in logical decoding messages, each of which is parsed into a
 * {@code Claim}. {@code TransactionAuthor} derives one author from all claims of a transaction. An author cannot be
 * corrected later, so nothing is written until the whole transaction has been read, and a large one is buffered in a
 * {@code Spool}. {@code PartClaims} collects the messages, and each row's users, for the transaction record.
 */
@NullMarked
package io.blockdb.postgres.authors;

import org.jspecify.annotations.NullMarked;
