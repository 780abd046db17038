/**
 * Decides whose a followed transaction is. Each message of the application or the trigger makes a {@code Claim}.
 * {@code TransactionAuthor} needs all of them before the first part is written, so the changes wait in a {@code Spool}.
 * {@code PartClaims} keeps the messages and each row's users for the record.
 */
@NullMarked
package io.blockdb.postgres.authors;

import org.jspecify.annotations.NullMarked;
