/**
 * Interactive transactions, which clients keep open across several requests.
 *
 * <p>{@code OpenTransactions} is the server's registry. It begins transactions, aborts those that time out, and makes
 * commit and rollback safe to repeat. Each {@code OpenTransaction} admits one request at a time, and its
 * {@code MeteredTx} enforces the batch limits and the memory budget. {@code TransactionEnd} reports an outcome, which
 * comes from the ledger or, if nothing was written, from memory.
 */
@NullMarked
package io.blockdb.server.transactions;

import org.jspecify.annotations.NullMarked;
